// Tests the credentials that the server presents to webhooks, selected by user name from a
// kubeconfig.
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { readSettingsText } from '../../../apiserver/apimachinery/settings-text.ts';
import { loadAdmissionKubeconfig } from '../../../apiserver/webhook-client/kubeconfig-endpoint.ts';
import { start } from '../../support/servers/cluster-in-process.ts';
import { startWebhook } from '../../support/mock-servers/webhook-server.ts';

let tempDir = '';
beforeAll(() => {
  tempDir = mkdtempSync(join(tmpdir(), 'frontdesk-'));
});
afterAll(() => {
  rmSync(tempDir, { recursive: true });
});

const kubeconfigOf = (...names: readonly string[]): string => {
  const path = join(tempDir, 'kubeconfig');
  const users = names.map((name) => ({ name, user: { token: `for ${name}` } }));
  writeFileSync(path, JSON.stringify({ users }));
  return path;
};

it.each([
  ['a.default.svc:8443', 'a.default.svc:8443'],
  ['a.default.svc:443', 'a.default.svc'],
  ['b.default.svc:443', '*.default.svc'],
  ['hook.example.com:443', '*.example.com'],
  ['example.com:443', '*'],
])('%s gets the credentials of the user %s', async (target, name) => {
  const names = ['a.default.svc:8443', 'a.default.svc', '*.default.svc', '*.example.com', '*'];
  const { credentialsFor } = await loadAdmissionKubeconfig(
    kubeconfigOf(...names),
    readSettingsText,
  );
  expect(credentialsFor(target)).toMatchObject({
    headers: { Authorization: `Bearer for ${name}` },
  });
});

it('sends the bearer token to an admission webhook', async () => {
  const server = await startWebhook(() => ({ allowed: true }));
  const configuration = {
    apiVersion: 'apiserver.config.k8s.io/v1',
    kind: 'WebhookAdmissionConfiguration',
    kubeConfigFile: kubeconfigOf('*'),
  };
  const plugins = [{ name: 'ValidatingAdmissionWebhook', configuration }];
  const path = join(tempDir, 'admission.json');
  const kind = { apiVersion: 'apiserver.config.k8s.io/v1', kind: 'AdmissionConfiguration' };
  writeFileSync(path, JSON.stringify({ ...kind, plugins }));
  const cluster = await start({ admissionControlConfigFile: path });
  const rule = { apiGroups: [''], apiVersions: ['v1'], resources: ['secrets'], operations: ['*'] };
  await cluster.client().create({
    apiVersion: 'admissionregistration.k8s.io/v1',
    kind: 'ValidatingWebhookConfiguration',
    metadata: { name: 'a' },
    webhooks: [
      {
        name: 'a.example.com',
        admissionReviewVersions: ['v1'],
        sideEffects: 'None',
        clientConfig: { url: server.url, caBundle: server.caBundle },
        rules: [rule],
      },
    ],
  });
  await cluster.client().create({ apiVersion: 'v1', kind: 'Secret', metadata: { name: 'a' } });
  expect(server.authorization).toBe('Bearer for *');
  await server.close();
});
