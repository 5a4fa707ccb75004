// Tests APF as clients see it: response headers, metrics and debug dumps.
import { writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { configmaps, TestServer } from '../../../support/servers/running-server.ts';

const group = '/apis/flowcontrol.apiserver.k8s.io/v1';
let server: TestServer;
let limited: TestServer;

beforeAll(async () => {
  server = await TestServer.start();
  const tokens = join(server.folder, 'tokens.csv');
  await writeFile(tokens, 'secret,anna,7\n');
  limited = await TestServer.start([
    `--token-auth-file=${tokens}`,
    '--authorization-mode=AlwaysAllow',
  ]);
});
afterAll(async () => {
  await limited.stop();
  await server.stop();
});

const anna = { headers: { Authorization: 'Bearer secret' }, asAdmin: false };
const uidOf = async (path: string): Promise<string> => {
  const { json } = await limited.request(`${group}/${path}`);
  // Safe because every object has a UID.
  return (json as { metadata: { uid: string } }).metadata.uid;
};

it('response headers identify the FlowSchema and priority level', async () => {
  const schema = {
    metadata: { name: 'anna' },
    spec: {
      priorityLevelConfiguration: { name: 'workload-high' },
      matchingPrecedence: 50,
      rules: [
        {
          subjects: [{ kind: 'User', user: { name: 'anna' } }],
          resourceRules: [
            { verbs: ['list'], apiGroups: [''], resources: ['configmaps'], namespaces: ['*'] },
          ],
        },
      ],
    },
  };
  const path = `${group}/flowschemas`;
  const body = JSON.stringify(schema);
  expect((await limited.request(path, { method: 'POST', body })).code).toBe(201);
  const expected = {
    'x-kubernetes-pf-flowschema-uid': await uidOf('flowschemas/anna'),
    'x-kubernetes-pf-prioritylevel-uid': await uidOf('prioritylevelconfigurations/workload-high'),
  };
  expect((await limited.request(configmaps, anna)).headers).toMatchObject(expected);
  expect((await limited.request('/version', anna)).headers).toMatchObject({
    'x-kubernetes-pf-flowschema-uid': await uidOf('flowschemas/global-default'),
  });
});

it('serves debug dumps and metrics', async () => {
  const dump = async (name: string): Promise<string> =>
    (await limited.request(`/debug/api_priority_and_fairness/${name}`)).text;
  expect(await dump('dump_priority_levels')).toMatch(/^exempt, +0, +false, +false, +0, +1, /m);
  expect(await dump('dump_queues')).toMatch(/^global-default, +\d+, +0, +0, +0, /m);
  expect(await dump('dump_requests?includeRequestDetails=1')).toMatch(
    /^exempt, +exempt, .*, +get, /m,
  );
  expect((await limited.request('/debug/api_priority_and_fairness/other')).code).toBe(404);
  const { text } = await limited.request('/metrics');
  expect(text).toContain('apiserver_flowcontrol_nominal_limit_seats{priority_level="system"} 74');
});

it('still serves administrators after the exempt FlowSchema is deleted', async () => {
  const schemaUid = 'x-kubernetes-pf-flowschema-uid';
  const deleted = await server.request(`${group}/flowschemas/exempt`, { method: 'DELETE' });
  expect(deleted.code).toBe(200);
  let { headers } = await server.request('/version');
  // The controller sees the deletion through a watch, so poll for it.
  while (headers[schemaUid] !== '') ({ headers } = await server.request('/version'));
  expect(headers['x-kubernetes-pf-prioritylevel-uid']).toMatch(/^[0-9a-f-]{36}$/);
});

it('omits the headers when APF is disabled', async () => {
  const plain = await TestServer.start(['--enable-priority-and-fairness=false']);
  expect((await plain.request(configmaps)).headers).not.toHaveProperty(
    'x-kubernetes-pf-flowschema-uid',
  );
  await plain.stop();
});
