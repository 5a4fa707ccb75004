// Parses the EncryptionConfiguration of --encryption-provider-config, with kube-apiserver's
// validation and messages. KMS providers are not supported.
import {
  readConfigFile,
  struct,
  texts,
  versionsOfConfig,
  type ConfigKind,
} from '../apimachinery/config-file.js';
import { invalid, required, type FieldError } from '../apimachinery/validation/field-error.js';
import { isJsonObject, type JsonObject } from '../apimachinery/kube-object.js';
import { child, children, text, texts as textsIn } from '../kinds/validation/field-accessors.js';
import { cipherKinds, type CipherName } from './ciphers.js';
import { isMeant, resourceErrors } from './resource-patterns.js';
import type { KeysOfResource, SealingKey } from './value-transformer.js';

const keys = struct('KeysConfiguration', {
  keys: { list: struct('Key', texts('name', 'secret')) },
});
const configuration: ConfigKind = {
  kinds: { EncryptionConfiguration: versionsOfConfig('v1'), EncryptionConfig: ['v1'] },
  shape: struct('EncryptionConfiguration', {
    resources: {
      list: struct('ResourceConfiguration', {
        resources: { list: 'string' },
        providers: {
          list: struct('ProviderConfiguration', {
            ...{ aesgcm: keys, aescbc: keys, secretbox: keys },
            ...{ identity: struct('IdentityConfiguration', {}), kms: 'any' },
          }),
        },
      }),
    },
  }),
};

const cipherNames: readonly CipherName[] = ['aesgcm', 'aescbc', 'secretbox'];
const providerNames = [...cipherNames, 'identity', 'kms'];

/** Returns the keys for each resource. Throws an Error if the configuration is invalid. */
export async function readEncryptionConfig(source: string): Promise<KeysOfResource> {
  const entries = children(readConfigFile(source, configuration), 'resources');
  const [error] = errorsOf(entries);
  if (error !== undefined) throw new Error(`${error.field}: ${error.message}`);
  const sealed = await Promise.all(
    entries.map(async (entry) => ({
      names: textsIn(entry, 'resources'),
      keys: (await Promise.all(children(entry, 'providers').map(keysOf))).flat(),
    })),
  );
  // The first matching entry wins.
  return (resource) =>
    sealed.find(({ names }) => names.some((name) => isMeant(name, resource)))?.keys;
}

function errorsOf(entries: readonly JsonObject[]): FieldError[] {
  if (entries.length === 0) return [atLeastOne('resources')];
  return entries.flatMap((entry, at) => {
    const path = `resources[${at}]`;
    const names = textsIn(entry, 'resources');
    const providers = children(entry, 'providers');
    return [
      ...(names.length === 0 ? [atLeastOne(`${path}.resources`)] : []),
      ...resourceErrors(names, `${path}.resources`),
      ...(providers.length === 0 ? [atLeastOne(`${path}.providers`)] : []),
      ...providers.flatMap((each, index) => providerErrors(each, `${path}.providers[${index}]`)),
    ];
  });
}

const atLeastOne = (path: string): FieldError => required(path, `at least one ${path} is required`);

function providerErrors(provider: JsonObject, path: string): FieldError[] {
  const named = providerNames.filter((name) => isJsonObject(provider[name]));
  const [name, other] = named;
  // The value is redacted because it contains secrets.
  if (name === undefined)
    return [
      invalid(
        path,
        'REDACTED',
        'provider does not contain any of the expected providers: AESGCM, AESCBC, Secretbox, Identity',
      ),
    ];
  if (other !== undefined)
    return [
      invalid(
        path,
        'REDACTED',
        'more than one provider specified in a single element, should split into different list elements',
      ),
    ];
  if (name === 'kms') return [invalid(`${path}.kms`, 'REDACTED', 'key services are not supported')];
  const cipher = cipherNames.find((each) => each === name);
  if (cipher === undefined) return [];
  const keys = children(provider, cipher, 'keys');
  if (keys.length === 0)
    return [required(`${path}.${cipher}.keys`, 'at least one keys is required')];
  return keys.flatMap((key, at) => keyErrors(key, cipher, `${path}.${cipher}.keys[${at}]`));
}

function keyErrors(key: JsonObject, cipher: CipherName, path: string): FieldError[] {
  const errors: FieldError[] = [];
  if (text(key, 'name') === '')
    errors.push(required(`${path}.name`, 'name is a mandatory field for a key'));
  const secret = text(key, 'secret');
  const { lengths } = cipherKinds[cipher];
  const bytes = Buffer.from(secret, 'base64');
  if (secret === '')
    errors.push(required(`${path}.secret`, 'secret is a mandatory field for a key'));
  else if (bytes.toString('base64') !== secret)
    errors.push(invalid(`${path}.secret`, 'REDACTED', 'secrets must be base64 encoded'));
  else if (!lengths.includes(bytes.length))
    errors.push(
      invalid(
        `${path}.secret`,
        'REDACTED',
        `secret is not of the expected length, got ${bytes.length}, expected one of [${lengths.join(' ')}]`,
      ),
    );
  return errors;
}

async function keysOf(provider: JsonObject): Promise<SealingKey[]> {
  const name = cipherNames.find((each) => child(provider, each) !== undefined);
  if (name === undefined) return [{ prefix: new Uint8Array(), cipher: undefined }];
  return Promise.all(
    children(provider, name, 'keys').map(async (key) => ({
      prefix: Buffer.from(`k8s:enc:${name}:v1:${text(key, 'name')}:`),
      cipher: await cipherKinds[name].make(Buffer.from(text(key, 'secret'), 'base64')),
    })),
  );
}
