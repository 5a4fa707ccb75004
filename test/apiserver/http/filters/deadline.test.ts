import { IncomingMessage, ServerResponse } from 'node:http';
import { Socket } from 'node:net';
import { RequestContext } from '../../../../apiserver/http/request-context.ts';
import { setDeadline } from '../../../../apiserver/http/filters/deadline.ts';
import { statusReply } from '../../../../apiserver/http/filters/error-to-status.ts';
import { unauthorized } from '../../../../apiserver/apimachinery/api-error.ts';
import { SteppedClock } from '../../../support/clocks/stepped-clock.ts';
import { Memory } from '../../../../runtime/memory/memory.ts';

function limitedCall(clock: SteppedClock): RequestContext {
  const request = new IncomingMessage(new Socket());
  const context = new RequestContext(request, new ServerResponse(request), clock, new Memory());
  void setDeadline(1000)(context);
  return context;
}

it('a request that already has a response is not aborted at its deadline', () => {
  const clock = new SteppedClock(0);
  const context = limitedCall(clock);
  context.setReply(statusReply(context, unauthorized()));
  clock.advance(2000);
  expect([context.code, context.signal.aborted]).toEqual([401, false]);
});

it('a request that times out is aborted with 504, and a later response is ignored', () => {
  const clock = new SteppedClock(0);
  const context = limitedCall(clock);
  clock.advance(2000);
  context.setReply(statusReply(context, unauthorized()));
  expect([context.code, context.signal.aborted]).toEqual([504, true]);
});
