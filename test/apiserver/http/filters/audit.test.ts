import { IncomingMessage, ServerResponse } from 'node:http';
import { Socket } from 'node:net';
import { audit, withFailedAuthenticationAudit } from '../../../../apiserver/http/filters/audit.ts';
import { parseRequestInfo } from '../../../../apiserver/http/filters/request-info.ts';
import { RequestContext } from '../../../../apiserver/http/request-context.ts';
import { SteppedClock } from '../../../support/clocks/stepped-clock.ts';
import { openMemoryLog } from '../audit/memory-log.ts';
import { Memory } from '../../../../runtime/memory/memory.ts';

function newRequest(url) {
  const request = Object.assign(new IncomingMessage(new Socket()), { url });
  const context = new RequestContext(
    request,
    new ServerResponse(request),
    new SteppedClock(0),
    new Memory(),
  );
  context.info = parseRequestInfo('GET', context.rawPath, context.search);
  return context;
}

it.each([
  ['/api/v1/nodes/a?pretty=1', ['RequestReceived', 'ResponseComplete']],
  [
    '/api/v1/nodes?watch=1&fieldSelector=metadata.name=a',
    ['RequestReceived', 'ResponseStarted', 'ResponseComplete'],
  ],
])('%s has the stages %j', (url, stages) => {
  const { log, events } = openMemoryLog({ level: 'Metadata' });
  const context = newRequest(url);
  context.authenticationAudit = { annotations: { key: 'value' } };
  audit(log)(context);
  context.setReply({ code: 200 });
  context.response.emit('close');
  expect(events).toMatchObject(stages.map((stage) => ({ stage, objectRef: { name: 'a' } })));
  expect(events.at(-1).annotations).toEqual({ key: 'value' });
});

const error = new Error('Unauthorized');
describe.each([
  [
    'at once',
    () => {
      throw error;
    },
  ],
  ['later', () => Promise.reject(error)],
])('authentication that fails %s', (_title, authenticate) => {
  it.each([
    [{ level: 'Metadata' }, [['ResponseStarted', {}]]],
    [{ level: 'Metadata', omitStages: ['ResponseStarted'] }, []],
    [{ level: 'None' }, []],
  ])('has, under the rule %j, the stages and users %j', async (rule, expected) => {
    const { log, events } = openMemoryLog(rule);
    const context = newRequest('/version');
    await expect(async () =>
      withFailedAuthenticationAudit(log, authenticate)(context),
    ).rejects.toBe(error);
    context.setReply({ code: 401 });
    expect(events.map(({ stage, user }) => [stage, user])).toEqual(expected);
  });
});
