// Tests that each field of a webhook in an AuthorizationConfiguration sets its own setting.
import { webhookSettingsFromFile } from '../../../../cluster/server/auth/webhook-authorizer-config.ts';
import { changedFields } from '../../../support/changed-fields.ts';

const readKubeconfig = async () =>
  JSON.stringify({
    clusters: [{ name: 'a', cluster: { server: 'https://127.0.0.1:1' } }],
    users: [{ name: 'a', user: {} }],
    contexts: [{ name: 'a', context: { cluster: 'a', user: 'a' } }],
    'current-context': 'a',
  });

const requiredFields = {
  subjectAccessReviewVersion: 'v1',
  failurePolicy: 'NoOpinion',
  timeout: '3s',
  connectionInfo: { type: 'KubeConfigFile', kubeConfigFile: 'kubeconfig' },
};

const settingsOf = (fields) =>
  webhookSettingsFromFile('policy', { ...requiredFields, ...fields }, readKubeconfig);

it("the optional fields have kube-apiserver's defaults", async () => {
  expect(await settingsOf({})).toEqual({
    name: 'policy',
    endpoint: expect.objectContaining({ url: 'https://127.0.0.1:1' }),
    version: 'v1',
    timeoutMs: 3000,
    authorizedTtlMs: 300_000,
    unauthorizedTtlMs: 30_000,
    failsClosed: false,
    conditions: [],
  });
});

it.each([
  [{ subjectAccessReviewVersion: 'v1beta1' }, { version: 'v1beta1' }],
  [{ failurePolicy: 'Deny' }, { failsClosed: true }],
  [{ timeout: '7s' }, { timeoutMs: 7000 }],
  [{ authorizedTTL: '7s' }, { authorizedTtlMs: 7000 }],
  [{ unauthorizedTTL: '7s' }, { unauthorizedTtlMs: 7000 }],
  [{ cacheAuthorizedRequests: false }, { authorizedTtlMs: 0 }],
  [{ cacheUnauthorizedRequests: false }, { unauthorizedTtlMs: 0 }],
])('%j changes only %j', async (fields, expected) => {
  expect(changedFields(await settingsOf({}), await settingsOf(fields))).toStrictEqual(expected);
});
