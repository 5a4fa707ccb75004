// How `serve --join` reads the responses of the server that its kubeconfig names.
import { once } from 'node:events';
import { createServer } from 'node:http';
import { createJoinTarget } from '../../../cli/commands/serve-join.ts';
import { onTestFinished } from '../../support/cleanup.ts';
import { useFiles } from '../../support/use-files.ts';

async function targetThatResponds(code: number, body: object) {
  const server = createServer((_request, response) => {
    response.writeHead(code, { 'content-type': 'application/json' }).end(JSON.stringify(body));
  });
  onTestFinished(() => void server.close());
  await once(server.listen(0, '127.0.0.1'), 'listening');
  useFiles({
    kubeconfig: {
      clusters: [{ name: 'a', cluster: { server: `http://127.0.0.1:${server.address().port}` } }],
      contexts: [{ name: 'a', context: { cluster: 'a' } }],
      'current-context': 'a',
    },
  });
  return createJoinTarget({ dataDir: '.' }, 'kubeconfig', new AbortController().signal);
}

const targetThatFails = (code: number) =>
  targetThatResponds(code, {
    kind: 'Status',
    apiVersion: 'v1',
    status: 'Failure',
    message: 'failed',
    reason: 'Failed',
    code,
  });

const request = { id: 1n, name: 'b', peerUrls: ['http://127.0.0.1:2380'] };

it.each([429, 500, 503])(
  'a joining member waits for a target that responds with %i',
  async (code) => {
    const target = await targetThatFails(code);
    expect(await target.ask(20_000)).toMatchObject({ type: 'silent' });
    expect(await target.join(request)).toMatchObject({ result: 'postponed' });
  },
);

it.each([401, 403])('a joining member gives up on a target that responds with %i', async (code) => {
  const target = await targetThatFails(code);
  expect(await target.ask(20_000)).toMatchObject({ type: 'rejected' });
  await expect(target.join(request)).rejects.toMatchObject({ code });
});

it.each([
  ['has no member list', () => targetThatFails(404)],
  ['does not identify itself', () => targetThatResponds(200, { clusterId: '1', members: [] })],
])('a target that %s is refused with the advice to upgrade it', async (_, startTarget) => {
  const target = await startTarget();
  expect(await target.ask(20_000)).toEqual({
    type: 'rejected',
    reason: expect.stringMatching(/upgrade it first/i),
  });
});
