// The history "diagnostic endpoints" compares authorization and negotiation with kube-apiserver.
import { onTestFinished } from '../../../support/cleanup.ts';
import { TestServer } from '../../../support/servers/running-server.ts';

async function start(...flags) {
  const server = await TestServer.start(flags);
  onTestFinished(() => server.stop());
  return server;
}

const asKind = (kind) => ({
  headers: { Accept: `application/json;as=${kind};v=v1beta1;g=config.k8s.io` },
});

it('/flagz and /statusz describe the server, without the secrets of its flags', async () => {
  const server = await start(
    '--initial-cluster-token=s3cret',
    '--webhook-service-url=a/b=https://root:s3cret@a.test:443',
    '--max-connections=77',
  );
  const { text } = await server.request('/flagz');
  const { json } = await server.request('/flagz', asKind('Flagz'));
  expect(text).toContain('\nmax-connections=77\n');
  expect(json.flags).toMatchObject({
    'initial-cluster-token': 'CLASSIFIED',
    'max-connections': '77',
    'webhook-service-url': 'CLASSIFIED',
  });
  expect(text + JSON.stringify(json)).not.toContain('s3cret');

  expect((await server.request('/statusz')).text).toMatch(/\nUp: \d+ hr \d\d min \d\d sec\n/);
  const status = (await server.request('/statusz', asKind('Statusz'))).json;
  expect(status).toMatchObject({ binaryVersion: '1.36.0+frontdesk', emulationVersion: '1.36' });
  expect(status.paths.join(' ')).toBe(
    '/debug /flagz /healthz /inspect /livez /metrics /readyz /statusz /version',
  );
});

it.each([
  ['--kubernetes-version=1.35', [404, 404, 200]],
  ['--feature-gates=ComponentFlagz=false', [404, 200, 200]],
])('with %s, /flagz, /statusz and /metrics/slis answer %j', async (flag, codes) => {
  const server = await start(flag);
  const paths = ['/flagz', '/statusz', '/metrics/slis'];
  const responses = await Promise.all(paths.map((path) => server.request(path)));
  expect(responses.map(({ code }) => code)).toEqual(codes);
});
