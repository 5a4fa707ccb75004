// Tests kubectl over HTTP/2, which Go clients prefer when the server offers it.
import { dirname } from 'node:path';
import { Kubectl } from '../support/programs/kubectl.ts';
import { ServerProcess } from '../support/servers/server-process.ts';

let running: ServerProcess;
let kubectl: Kubectl;

beforeAll(async () => {
  running = await ServerProcess.start(['--in-memory']);
  const { kubeconfigPath } = running;
  kubectl = await Kubectl.find(kubeconfigPath, dirname(kubeconfigPath));
});
afterAll(() => running.stop());

it('kubectl creates, waits for, gets and deletes an object over HTTP/2', async () => {
  const environment = { GODEBUG: 'http2debug=1' };
  const created = await kubectl.run(['create', 'configmap', 'a', '--from-literal=b=c'], '', {
    environment,
  });
  expect(created.stdout).toBe('configmap/a created\n');
  expect(created.stderr).toContain('http2: Transport');
  const waited = await kubectl.run(['wait', 'configmap/a', '--for=jsonpath={.data.b}=c']);
  expect(waited.stdout).toBe('configmap/a condition met\n');
  expect((await kubectl.run(['get', 'configmap', 'a', '-o', 'name'])).stdout).toBe('configmap/a\n');
  expect((await kubectl.run(['explain', 'pod.spec'])).stdout).toContain('containers');
  expect((await kubectl.run(['delete', 'configmap', 'a'])).code).toBe(0);
});

it('kubectl --as with a trailing space is not ignored', async () => {
  const { stderr } = await kubectl.run(['get', 'namespaces', '--as', 'bob ']);
  expect(stderr).toContain('User "bob " cannot list');
});
