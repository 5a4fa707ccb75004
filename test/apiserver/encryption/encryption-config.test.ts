// Tests that EncryptionConfiguration errors match those of kube-apiserver.
import { readEncryptionConfig } from '../../../apiserver/encryption/encryption-config.ts';

const secretOf = (length: number): string => Buffer.alloc(length, 'k').toString('base64');
const gcm = (key: string): string => `{aesgcm: {keys: [${key}]}}`;
const good = gcm(`{name: a, secret: ${secretOf(32)}}`);
const entry = (resources: string, providers: string): string =>
  `resources: [{resources: [${resources}], providers: [${providers}]}]`;
const config = (rest: string, kind = 'EncryptionConfiguration'): string =>
  `apiVersion: apiserver.config.k8s.io/v1\nkind: ${kind}\n${rest}`;

const provider = 'resources[0].providers[0]';
it.each([
  ['', 'empty config data'],
  ['resources: []', "Object 'Kind' is missing"],
  [config('', 'Foo'), 'no kind "Foo" is registered for version "apiserver.config.k8s.io/v1"'],
  [config(''), 'resources: Required value: at least one resources is required'],
  [config('resources: []\nresources: []'), 'key "resources" already set in map'],
  [config('resources: [{resources: [5]}]'), 'cannot unmarshal number into field'],
  [config('foo: 1'), 'strict decoding error: unknown field "foo"'],
  [
    config(entry('secrets', '{foo: {}}')),
    'strict decoding error: unknown field "resources[0].providers[0].foo"',
  ],
  [
    config(entry('', good)),
    'resources[0].resources: Required value: at least one resources[0].resources is required',
  ],
  [
    config(entry('secrets', '')),
    'resources[0].providers: Required value: at least one resources[0].providers is required',
  ],
  [
    config(entry('secrets', gcm(''))),
    `${provider}.aesgcm.keys: Required value: at least one keys is required`,
  ],
  [
    config(entry('secrets', gcm(`{secret: ${secretOf(16)}}`))),
    `${provider}.aesgcm.keys[0].name: Required value: name is a mandatory field for a key`,
  ],
  [
    config(entry('secrets', gcm('{name: a}'))),
    `${provider}.aesgcm.keys[0].secret: Required value: secret is a mandatory field for a key`,
  ],
  [
    config(entry('secrets', gcm('{name: a, secret: "***"}'))),
    `${provider}.aesgcm.keys[0].secret: Invalid value: "REDACTED": secrets must be base64 encoded`,
  ],
  [
    config(entry('secrets', gcm(`{name: a, secret: ${secretOf(31)}}`))),
    `${provider}.aesgcm.keys[0].secret: Invalid value: "REDACTED": secret is not of the expected length, got 31, expected one of [16 24 32]`,
  ],
  [config(entry('secrets', '{kms: {name: a}}')), 'key services are not supported'],
  [config(entry('secrets', '{}')), 'provider does not contain any of the expected providers'],
  [config(entry('secrets', '{identity: {}, aesgcm: {}}')), 'more than one provider specified'],
  [
    config(entry('Secrets', good)),
    'resources[0].resources[0]: Invalid value: "Secrets": resource name should not contain capital letters',
  ],
  [config(entry('"*"', good)), "use '*.' to encrypt all the resources from core API group"],
  [config(entry('secrets.*', good)), 'encrypting the same resource across groups is not supported'],
  [config(entry('events.events.k8s.io', good)), "Use 'events' instead in the config file"],
  [config(entry('ingresses.extensions', good)), "'extensions' group has been removed"],
  [config(entry('serviceipallocations', good)), 'resources which do not have REST API/s'],
  [
    config(entry('secrets, secrets', good)),
    'resources[0].resources: Invalid value: ["secrets","secrets"]: the same resource cannot be specified multiple times',
  ],
  [config(entry('secrets, "*."', good)), "overlapping resources such as 'secrets' and '*.'"],
])('%s', async (source, message) => {
  await expect(readEncryptionConfig(source)).rejects.toThrow(message);
});

it('uses the first entry that matches a resource', async () => {
  const keysOf = await readEncryptionConfig(
    config(`resources:
- {resources: [widgets.example.com], providers: [{identity: {}}]}
- {resources: ['*.example.com', '*.'], providers: [${good}]}
`),
  );
  const isEncrypted = (group: string, plural: string) =>
    keysOf({ group, plural })?.[0]?.cipher !== undefined;
  expect(isEncrypted('example.com', 'widgets')).toBe(false);
  expect(isEncrypted('example.com', 'gadgets')).toBe(true);
  expect(isEncrypted('', 'secrets')).toBe(true);
  expect(isEncrypted('apps', 'deployments')).toBe(false);
});
