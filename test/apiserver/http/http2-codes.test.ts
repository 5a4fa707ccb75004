// Tests status codes that are outside the range that HTTP/2 allows.
import { expect, it } from '@jest/globals';
import { Http2Client } from '../../support/http2-client.js';
import { configmap, configmaps, TestServer } from '../../support/running-server.js';
import { startWebhook } from '../../support/webhook-server.js';

it('a webhook denial with code 700 is sent as 599 over HTTP/2', async () => {
  const hook = await startWebhook(() => ({ allowed: false, status: { code: 700, message: 'no' } }));
  const server = await TestServer.start(['--disable-http2-serving=false']);
  const rule = {
    operations: ['*'],
    apiGroups: [''],
    apiVersions: ['v1'],
    resources: ['configmaps'],
  };
  await server.post('/apis/admissionregistration.k8s.io/v1/validatingwebhookconfigurations', {
    metadata: { name: 'odd' },
    webhooks: [
      {
        name: 'odd.example.com',
        clientConfig: { url: hook.url, caBundle: hook.caBundle },
        admissionReviewVersions: ['v1'],
        sideEffects: 'None',
        rules: [rule],
      },
    ],
  });
  const client = await Http2Client.connect(server);
  const body = JSON.stringify(configmap('a', {}));
  const response = await client.request(configmaps, { method: 'POST', body });
  expect(response).toMatchObject({ code: 599, json: { code: 700 } });
  client.session.destroy();
  await server.stop();
  await hook.close();
});
