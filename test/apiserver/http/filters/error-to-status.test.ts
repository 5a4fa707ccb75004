import { IncomingMessage, ServerResponse } from 'node:http';
import { Socket } from 'node:net';
import { RequestContext } from '../../../../apiserver/http/request-context.ts';
import { failureReply } from '../../../../apiserver/http/filters/error-to-status.ts';
import { SteppedClock } from '../../../support/clocks/stepped-clock.ts';
import { Memory } from '../../../../runtime/memory/memory.ts';

it('an abort caused by a client disconnect maps to 504 and is not logged', () => {
  const request = new IncomingMessage(new Socket());
  const context = new RequestContext(
    request,
    new ServerResponse(request),
    new SteppedClock(0),
    new Memory(),
  );
  const logged: unknown[] = [];
  const codeOf = (error: unknown): number =>
    failureReply(context, error, (_message, failure) => logged.push(failure)).code;
  const other = new Error('a fault');
  expect(codeOf(other)).toBe(500);
  context.abort();
  expect([codeOf(context.signal.reason), codeOf(other)]).toEqual([504, 500]);
  expect(logged).toEqual([other, other]);
});
