import { RunningPod } from '../../../../checkers/test-controller/programs/running-pod.ts';
import { writeFiles } from '../../../support/mock-servers/backend-server.ts';

/** Starts the program of a running container, and returns the Pod. */
async function start(join, volumeMounts = []) {
  const container = { name: 'db', volumeMounts };
  const pod = {
    metadata: { namespace: 'default', name: 'db', uid: 'a' },
    spec: { containers: [container] },
    status: { containerStatuses: [{ name: 'db', containerID: 'b', state: { running: {} } }] },
  };
  const directory = (await writeFiles({}))('');
  const running = new RunningPod(pod, {
    network: { join },
    client: { list: () => Promise.resolve({ items: [] }), subresource: () => ({}) },
    simulation: { clock: { now: () => 0 }, resyncPod: () => undefined },
    directory,
  });
  const rule = { program: 'sh', directory };
  await running.sync(pod, [{ container, rule }], { host: '10.0.0.1', port: 443 });
  return running;
}

it("RunningPod throws a failure of the network, and does not record it as the container's exit", async () => {
  await expect(start(() => Promise.reject(new Error('no link')))).rejects.toThrow('no link');
});

it('RunningPod fails a container whose subPathExpr leaves its volume', async () => {
  const mounts = [{ name: 'data', mountPath: '/data', subPathExpr: '../a' }];
  const { latest } = await start(() => Promise.resolve({}), mounts);
  expect(latest.get('db').run).toMatchObject({ exitCode: 128, reason: 'StartError' });
});
