// These files name remote servers, so the tests parse them instead of starting a server with them.
import { mkdtemp, rm } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { readSettingsText } from '../../apiserver/apimachinery/settings-text.ts';
import { parseAuthenticationConfiguration } from '../../apiserver/auth/authentication/oidc/configuration.ts';
import { compileAuthenticationConfiguration } from '../../apiserver/auth/authentication/oidc/config-validation.ts';
import { parseAuthorizationConfiguration } from '../../cluster/server/auth/authorization-configuration.ts';
import { startAccessWebhook } from '../support/mock-servers/access-webhook.ts';
import { readPage } from './pages.ts';

it('the example AuthenticationConfiguration is valid', () => {
  const file = parseAuthenticationConfiguration(readPage('manifests/config/authentication.yaml'));
  expect(
    compileAuthenticationConfiguration(file, ['https://kubernetes.default.svc']).jwt,
  ).toHaveLength(1);
});

it('the example AuthorizationConfiguration is valid', async () => {
  const directory = await mkdtemp(join(tmpdir(), 'frontdesk-docs-'));
  const office = await startAccessWebhook(directory);
  try {
    const file = readPage('manifests/config/authorization.yaml');
    const local = file.replace('/etc/frontdesk/office.kubeconfig', office.kubeconfig);
    expect(
      (await parseAuthorizationConfiguration(local, readSettingsText)).map(({ name }) => name),
    ).toEqual(['rbac', 'office']);
  } finally {
    await office.close();
    await rm(directory, { recursive: true });
  }
});
