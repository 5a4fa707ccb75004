// Parses the EncryptionConfiguration of --encryption-provider-config, with kube-apiserver's
// validation and messages. KMS providers are not supported.
import { createHmac } from 'node:crypto';
import {
  readConfigFile,
  struct,
  stringFields,
  configApiVersions,
  type ConfigKind,
} from '../apimachinery/config-file.ts';
import { invalid, required, type FieldError } from '../apimachinery/validation/field-error.ts';
import { isJsonObject, type JsonObject } from '../apimachinery/kube-object.ts';
import {
  getObject,
  getObjects,
  getString,
  getStrings as textsIn,
} from '../apimachinery/field-accessors.ts';
import { cipherKinds, type CipherName } from './ciphers.ts';
import { identityFingerprint, type KeySummary } from './key-summary.ts';
import { matchesResource, resourceErrors } from './resource-patterns.ts';
import { identityKey, type EncryptionKeyLookup, type EncryptionKey } from './value-transformer.ts';

const keysShape = struct('KeysConfiguration', {
  keys: { list: struct('Key', stringFields('name', 'secret')) },
});
const configuration: ConfigKind = {
  kinds: { EncryptionConfiguration: configApiVersions('v1'), EncryptionConfig: ['v1'] },
  shape: struct('EncryptionConfiguration', {
    resources: {
      list: struct('ResourceConfiguration', {
        resources: { list: 'string' },
        providers: {
          list: struct('ProviderConfiguration', {
            aesgcm: keysShape,
            aescbc: keysShape,
            secretbox: keysShape,
            identity: struct('IdentityConfiguration', {}),
            kms: 'any',
          }),
        },
      }),
    },
  }),
};

const cipherNames: readonly CipherName[] = ['aesgcm', 'aescbc', 'secretbox'];
const providerNames = [...cipherNames, 'identity', 'kms'];

/** Returns the keys for each resource. Throws an Error if the configuration is invalid. */
export async function readEncryptionConfig(source: string): Promise<EncryptionKeyLookup> {
  const entries = getObjects(readConfigFile(source, configuration), 'resources');
  const [error] = validateEntries(entries);
  if (error !== undefined) throw new Error(`${error.field}: ${error.message}`);
  const resourceConfigs = await Promise.all(
    entries.map(async (entry) => ({
      names: textsIn(entry, 'resources'),
      keys: (await Promise.all(getObjects(entry, 'providers').map(createKeys))).flat(),
    })),
  );
  // The first matching entry wins.
  return (resource) =>
    resourceConfigs.find(({ names }) => names.some((name) => matchesResource(name, resource)))
      ?.keys;
}

/** Describes a valid configuration without its secrets. */
export function summarizeEncryptionConfig(source: string): KeySummary {
  return getObjects(readConfigFile(source, configuration), 'resources').map((entry) => ({
    resources: textsIn(entry, 'resources'),
    keys: getObjects(entry, 'providers').flatMap(fingerprintKeys),
  }));
}

/** Lists the keys of a valid configuration as a stored value names them, such as `aesgcm:key1`. */
export function listEncryptionKeys(source: string): readonly string[] {
  return getObjects(readConfigFile(source, configuration), 'resources')
    .flatMap((entry) => getObjects(entry, 'providers'))
    .flatMap((provider) =>
      cipherNames.flatMap((cipher) =>
        getObjects(provider, cipher, 'keys').map(
          // In a stored value, the first colon ends the name.
          (key) => `${cipher}:${getString(key, 'name').split(':')[0]}`,
        ),
      ),
    );
}

/** A value can be decrypted only by a key of the same provider, name and secret. */
function fingerprintKeys(provider: JsonObject): string[] {
  const name = findCipherName(provider);
  if (name === undefined) return [identityFingerprint];
  return getObjects(provider, name, 'keys').map((key) =>
    createHmac('sha256', Buffer.from(getString(key, 'secret'), 'base64'))
      .update(`frontdesk key fingerprint:${name}:${getString(key, 'name')}`)
      .digest('hex')
      .slice(0, 16),
  );
}

const findCipherName = (provider: JsonObject): CipherName | undefined =>
  cipherNames.find((name) => getObject(provider, name) !== undefined);

function validateEntries(entries: readonly JsonObject[]): FieldError[] {
  if (entries.length === 0) return [atLeastOne('resources')];
  return entries.flatMap((entry, entryIndex) => {
    const path = `resources[${entryIndex}]`;
    const names = textsIn(entry, 'resources');
    const providers = getObjects(entry, 'providers');
    return [
      ...(names.length === 0 ? [atLeastOne(`${path}.resources`)] : []),
      ...resourceErrors(names, `${path}.resources`),
      ...(providers.length === 0 ? [atLeastOne(`${path}.providers`)] : []),
      ...providers.flatMap((provider, index) =>
        providerErrors(provider, `${path}.providers[${index}]`),
      ),
    ];
  });
}

const atLeastOne = (path: string): FieldError => required(path, `at least one ${path} is required`);

/** The value is redacted because it contains secrets. */
const invalidSecret = (path: string, detail: string): FieldError =>
  invalid(path, 'REDACTED', detail);

const noProviderMessage =
  'provider does not contain any of the expected providers: AESGCM, AESCBC, Secretbox, Identity';
const severalProvidersMessage =
  'more than one provider specified in a single element, should split into different list elements';

function providerErrors(provider: JsonObject, path: string): FieldError[] {
  const presentNames = providerNames.filter((name) => isJsonObject(provider[name]));
  const [name, secondName] = presentNames;
  if (name === undefined) return [invalidSecret(path, noProviderMessage)];
  if (secondName !== undefined) return [invalidSecret(path, severalProvidersMessage)];
  if (name === 'kms') return [invalidSecret(`${path}.kms`, 'key services are not supported')];
  const cipher = cipherNames.find((cipherName) => cipherName === name);
  if (cipher === undefined) return [];
  const keys = getObjects(provider, cipher, 'keys');
  if (keys.length === 0)
    return [required(`${path}.${cipher}.keys`, 'at least one keys is required')];
  return keys.flatMap((key, index) => keyErrors(key, cipher, `${path}.${cipher}.keys[${index}]`));
}

function keyErrors(key: JsonObject, cipher: CipherName, path: string): FieldError[] {
  const errors: FieldError[] = [];
  if (getString(key, 'name') === '')
    errors.push(required(`${path}.name`, 'name is a mandatory field for a key'));
  const secret = getString(key, 'secret');
  const { lengths } = cipherKinds[cipher];
  const bytes = Buffer.from(secret, 'base64');
  if (secret === '')
    errors.push(required(`${path}.secret`, 'secret is a mandatory field for a key'));
  else if (bytes.toString('base64') !== secret)
    errors.push(invalidSecret(`${path}.secret`, 'secrets must be base64 encoded'));
  else if (!lengths.includes(bytes.length))
    errors.push(
      invalidSecret(
        `${path}.secret`,
        `secret is not of the expected length, got ${bytes.length}, expected one of [${lengths.join(' ')}]`,
      ),
    );
  return errors;
}

async function createKeys(provider: JsonObject): Promise<EncryptionKey[]> {
  const name = findCipherName(provider);
  if (name === undefined) return [identityKey];
  return Promise.all(
    getObjects(provider, name, 'keys').map(async (key) => ({
      prefix: Buffer.from(`k8s:enc:${name}:v1:${getString(key, 'name')}:`),
      cipher: await cipherKinds[name].create(Buffer.from(getString(key, 'secret'), 'base64')),
    })),
  );
}
