// Tests --admission-control-config-file. A misspelled field would silently disable a protection, so
// it fails startup.
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { parsePodSecurityConfiguration } from '../../../../apiserver/admission/plugins/pod-security/settings.ts';
import { parseLimitedResources } from '../../../../apiserver/admission/plugins/resource-quota/limited-resources.ts';
import { readPluginConfigurations } from '../../../../cluster/server/admission/config-file.ts';
import { readAdmissionWebhookConfig } from '../../../../cluster/server/admission/webhook-credentials.ts';

const dir = mkdtempSync(join(tmpdir(), 'frontdesk-'));
afterAll(() => {
  rmSync(dir, { recursive: true });
});

const unknown = (field: string): string => `strict decoding error: unknown field "${field}"`;

it('rejects an unknown field in AdmissionConfiguration', async () => {
  const file = join(dir, 'admission.yaml');
  const kind = 'apiVersion: apiserver.config.k8s.io/v1\nkind: AdmissionConfiguration\n';
  writeFileSync(file, `${kind}plugins: [{ name: PodSecurity, pth: other.yaml }]`);
  await expect(readPluginConfigurations(file)).rejects.toThrow(unknown('plugins[0].pth'));
});

it('rejects an unknown field in PodSecurityConfiguration', () => {
  const kind = {
    apiVersion: 'pod-security.admission.config.k8s.io/v1',
    kind: 'PodSecurityConfiguration',
  };
  expect(() =>
    parsePodSecurityConfiguration({ ...kind, defaults: { enforc: 'baseline' } }),
  ).toThrow(unknown('defaults.enforc'));
  const defaults = { enforce: 'baseline', 'enforce-version': 'latest' };
  const exemptions = { usernames: ['a'], namespaces: ['b'], runtimeClasses: [] };
  expect(parsePodSecurityConfiguration({ ...kind, defaults, exemptions }).isExempt('b')).toBe(true);
});

it('rejects an unknown field in ResourceQuotaConfiguration', () => {
  const kind = { apiVersion: 'apiserver.config.k8s.io/v1', kind: 'ResourceQuotaConfiguration' };
  expect(() => parseLimitedResources({ ...kind, limitedResource: [] })).toThrow(
    unknown('limitedResource'),
  );
});

it('rejects a WebhookAdmissionConfiguration without kubeConfigFile', async () => {
  const kind = { apiVersion: 'apiserver.config.k8s.io/v1', kind: 'WebhookAdmissionConfiguration' };
  const configuration = { ...kind, kubeConfigFil: '/etc/webhooks.kubeconfig' };
  await expect(
    readAdmissionWebhookConfig(new Map([['ValidatingAdmissionWebhook', configuration]])),
  ).rejects.toThrow('kubeConfigFile: Invalid value: "": must be an absolute file path');
});
