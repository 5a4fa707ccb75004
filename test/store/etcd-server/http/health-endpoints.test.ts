import { statusPage } from '../../../../store/etcd-server/http/health-endpoints.ts';
import { openMember } from '../../../../store/index.ts';
import { onTestFinished } from '../../../support/cleanup.ts';

it.each([
  ['wal', 'linearizable_read'],
  ['backend', 'linearizable_read'],
  ['apply', 'linearizable_read'],
  ['read', 'linearizable_read'],
  ['corruption', 'data_corruption'],
])('the health problem "%s" fails /health and %s, but no liveness probe', async (cause, check) => {
  const member = await openMember({ onFatal: () => undefined });
  onTestFinished(() => member.close());
  jest.spyOn(member, 'healthProblem', 'get').mockReturnValue({ cause, reason: 'the reason' });
  const get = (path: string, query = '') => statusPage(member, path, new URLSearchParams(query));

  expect(await get('/health')).toMatchObject({
    status: 503,
    body: '{"health":"false","reason":"the reason"}',
  });
  const { status, body } = await get('/readyz');
  expect([status, body.match(/^\[-\].*/gm)]).toEqual([503, [`[-]${check} failed: the reason`]]);
  expect((await get('/livez')).status).toBe(200);
  expect((await get('/health', 'serializable=true')).status).toBe(200);
});
