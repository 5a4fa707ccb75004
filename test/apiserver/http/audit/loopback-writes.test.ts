import { auditLoopbackWrites } from '../../../../apiserver/http/audit/loopback-writes.ts';
import { SteppedClock } from '../../../support/clocks/stepped-clock.ts';
import { openMemoryLog } from './memory-log.ts';

const jobs = { group: 'batch', version: 'v1', plural: 'jobs' };
const namespaces = { group: '', version: 'v1', plural: 'namespaces' };
const user = { name: 'ann', uid: '', groups: [], extra: {} };
const request = {
  verb: 'create',
  resource: jobs,
  user,
  userAgent: 'test',
  query: new URLSearchParams(),
};
const reply = { type: 'status', code: 201, status: { status: 'Success' } };

function write(rule, fields, work = async () => reply) {
  const { log, events } = openMemoryLog(rule);
  const result = auditLoopbackWrites(log, new SteppedClock(0))({ ...request, ...fields }, work);
  return { events, result };
}

it.each([
  ['/apis/batch/v1/namespaces/a/jobs', { namespace: 'a' }],
  [
    '/apis/batch/v1/namespaces/a/jobs/j/status',
    { namespace: 'a', name: 'j', subresource: 'status' },
  ],
  ['/api/v1/namespaces/a', { resource: namespaces, name: 'a' }],
])('an in-process write has the events of a request to %s', async (requestURI, fields) => {
  const { events, result } = write({ level: 'Metadata', namespaces: ['a'] }, fields);
  expect(await result).toBe(reply);
  expect(events).toMatchObject([
    { stage: 'RequestReceived', requestURI, sourceIPs: ['127.0.0.1'] },
    { stage: 'ResponseComplete', responseStatus: { status: 'Success', code: 201 } },
  ]);
});

it('the level None logs nothing', async () => {
  const { events, result } = write({ level: 'None' });
  expect([await result, events]).toEqual([reply, []]);
});

it('an unexpected error is logged as a 500, with the body and without its message', async () => {
  const error = new Error('private');
  const { events, result } = write(
    { level: 'Request', omitStages: ['RequestReceived'] },
    {},
    (audited) => {
      audited.auditRequestObject({ spec: {} });
      throw error;
    },
  );
  await expect(result).rejects.toBe(error);
  expect(events).toMatchObject([
    { stage: 'ResponseComplete', requestObject: { spec: {} }, responseStatus: { code: 500 } },
  ]);
  expect(JSON.stringify(events)).not.toContain('private');
});
