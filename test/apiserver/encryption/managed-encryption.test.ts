import { readEncryptionConfig } from '../../../apiserver/encryption/index.ts';
import {
  ManagedEncryption,
  secretsResource,
} from '../../../apiserver/encryption/managed-encryption.ts';
import { decryptValue, encryptValue } from '../../../apiserver/encryption/value-transformer.ts';
import { isUndecryptable } from '../../../apiserver/storage/decryption-state.ts';
import { readEncryptionKey } from '../../../apiserver/storage/describe-value.ts';

const secretOf = (name: string): string => Buffer.alloc(32, name).toString('base64');
const identity = { identity: {} };
const fileKey = { aesgcm: { keys: [{ name: 'file', secret: secretOf('file') }] } };
const readFile = (resources: string[], ...providers: object[]) =>
  readEncryptionConfig(
    JSON.stringify({
      apiVersion: 'apiserver.config.k8s.io/v1',
      kind: 'EncryptionConfiguration',
      resources: [{ resources, providers }],
    }),
  );
const noFile = () => undefined;

function managed(names: string[], writeKey: string | undefined): ManagedEncryption {
  const encryption = new ManagedEncryption();
  const keys = names.map((name) => ({ name, secret: secretOf(name), createdAtMs: 0 }));
  encryption.setKeys(keys, writeKey);
  return encryption;
}

const storeKey = Buffer.from('/registry/secrets/default/a');
const write = (lookup, resource = secretsResource) =>
  encryptValue(lookup(resource), Buffer.from('password'), storeKey);
const keyOf = (value: Uint8Array): string => readEncryptionKey(value)?.split(':')[1] ?? 'none';

/** Returns the key with which the lookup writes, and the keys whose values it can read. */
async function describeLookup(lookup) {
  const writers = [
    noFile,
    await readFile(['secrets'], fileKey),
    ...['old', 'new'].map((name) => managed([name], name).combine(noFile)),
  ];
  const isReadable = (value: Uint8Array): boolean => {
    const read = decryptValue(lookup(secretsResource), value, storeKey);
    return !isUndecryptable(read) && Buffer.from(read).toString() === 'password';
  };
  const readable = writers.map((writer) => write(writer)).filter(isReadable);
  return { writes: keyOf(write(lookup)), reads: readable.map(keyOf).join(' ') };
}

describe('ManagedEncryption.combine', () => {
  it.each([
    [[], undefined, { writes: 'none', reads: 'none' }],
    [['new'], undefined, { writes: 'none', reads: 'none new' }],
    [['new', 'old'], 'old', { writes: 'old', reads: 'none old new' }],
    [['new', 'old'], 'new', { writes: 'new', reads: 'none old new' }],
  ])('without a file reads with %j, and writes only with %s', async (names, writeKey, expected) => {
    expect(await describeLookup(managed(names, writeKey).combine(noFile))).toEqual(expected);
  });

  it("reads the file's values at each stage of a move to a managed key", async () => {
    const file = await readFile(['secrets'], identity, fileKey);
    const stages = [managed([], undefined), managed(['new'], undefined), managed(['new'], 'new')];
    expect(await Promise.all(stages.map((it) => describeLookup(it.combine(file))))).toEqual([
      { writes: 'none', reads: 'none file' },
      { writes: 'none', reads: 'none file new' },
      { writes: 'new', reads: 'none file new' },
    ]);
  });

  it.each([
    ['with', [fileKey, identity], 'none file old new'],
    ['without', [fileKey], 'file old new'],
  ])('reads the managed values after a move to a file %s identity', async (_, providers, reads) => {
    const file = await readFile(['secrets'], ...providers);
    const lookup = managed(['new', 'old'], 'new').combine(file);
    expect(await describeLookup(lookup)).toEqual({ writes: 'file', reads });
  });

  it('encrypts only core Secrets, and leaves the other resources to the file', async () => {
    const lookup = managed(['new'], 'new').combine(await readFile(['configmaps'], fileKey));
    const resources = [
      secretsResource,
      { group: '', plural: 'configmaps' },
      { group: '', plural: 'pods' },
      { group: 'example.com', plural: 'secrets' },
    ];
    const keys = resources.map((resource) => keyOf(write(lookup, resource)));
    expect(keys).toEqual(['new', 'file', 'none', 'none']);
  });
});
