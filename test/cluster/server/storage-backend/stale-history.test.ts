import { EncryptingStore, readEncryptionConfig } from '../../../../apiserver/encryption/index.ts';
import { secretsResource } from '../../../../apiserver/encryption/managed-encryption.ts';
import { StaleHistory } from '../../../../cluster/server/storage-backend/stale-history.ts';
import { openMember, StoreError } from '../../../../store/index.ts';
import { onTestFinished } from '../../../support/cleanup.ts';

const resourceOf = (key: string) => (key.includes('/secrets/') ? secretsResource : undefined);
const aesgcm = (name: string) => ({
  aesgcm: { keys: [{ name, secret: Buffer.alloc(32, name).toString('base64') }] },
});

/** Opens a store whose Secrets are unencrypted until `configure` is called. */
async function openHistory() {
  const node = await openMember({ onFatal: () => undefined });
  onTestFinished(() => node.close());
  const { store } = node;
  let keys = () => undefined;
  const encryption = { keys: () => keys };
  const encrypting = new EncryptingStore(store, { ...encryption, resourceOf });
  const { signal } = new AbortController();
  const layout = { root: '/registry' };
  const history = new StaleHistory({ store, node, encryption, resourceOf, layout, signal });
  node.prepareSnapshots(() => history.compact());
  const write = async (type: 'put' | 'delete', path: string): Promise<number> => {
    const op = { type, key: Buffer.from(`/registry/${path}`), value: Buffer.from('password') };
    return (await encrypting.txn({ compare: [], success: [op], failure: [] })).revision;
  };
  const configure = async (...providers: object[]): Promise<void> => {
    const type = { apiVersion: 'apiserver.config.k8s.io/v1', kind: 'EncryptionConfiguration' };
    const resources = [{ resources: ['secrets'], providers }];
    keys = await readEncryptionConfig(JSON.stringify({ ...type, resources }));
  };
  /** Resolves to the compacted revision. */
  const compact = async (): Promise<number> => {
    await history.compact();
    return Math.max(0, (await store.status()).compactRevision);
  };
  const readSnapshot = async (): Promise<string> => {
    const { chunks } = await node.maintenance.snapshot();
    const copies = await Array.fromAsync(chunks, (chunk) => Buffer.from(chunk));
    return Buffer.concat(copies).toString('latin1');
  };
  return { store, write, configure, compact, readSnapshot };
}

describe('StaleHistory', () => {
  it.each(['put', 'delete'] as const)(
    'compacts up to the last %s that has replaced an unencrypted Secret, and no further',
    async (type) => {
      const { write, configure, compact } = await openHistory();
      await write('put', 'secrets/a');
      await write('put', 'secrets/b');
      await configure(aesgcm('one'), { identity: {} });
      await write('put', 'secrets/a');
      const last = await write(type, 'secrets/b');
      await write('put', 'secrets/a');
      expect(await compact()).toBe(last);
    },
  );

  it('keeps a history without replaced values of another key', async () => {
    const { write, configure, compact } = await openHistory();
    expect(await compact()).toBe(0);
    await write('put', 'secrets/not-yet-rewritten');
    await configure(aesgcm('one'), { identity: {} });
    for (const path of ['secrets/a', 'secrets/a', 'pods/a', 'pods/a']) await write('put', path);
    await write('put', '../other/a');
    expect(await compact()).toBe(0);
  });

  it('finds a rewrite that follows an earlier check', async () => {
    const { write, configure, compact } = await openHistory();
    await write('put', 'secrets/a');
    await configure(aesgcm('one'), { identity: {} });
    expect(await compact()).toBe(0);
    const rewrite = await write('put', 'secrets/a');
    expect(await compact()).toBe(rewrite);
  });

  it('checks the whole history again when the keys have changed', async () => {
    const { write, configure, compact } = await openHistory();
    await configure(aesgcm('one'));
    await write('put', 'secrets/a');
    const update = await write('put', 'secrets/a');
    expect(await compact()).toBe(0);
    await configure(aesgcm('two'), aesgcm('one'));
    expect(await compact()).toBe(update);
  });

  it('keeps the unencrypted revision of a rewritten Secret out of a snapshot', async () => {
    const { write, configure, readSnapshot } = await openHistory();
    await write('put', 'secrets/a');
    await configure(aesgcm('one'), { identity: {} });
    expect((await readSnapshot()).includes('password')).toBe(true);
    await write('put', 'secrets/a');
    expect((await readSnapshot()).includes('password')).toBe(false);
  });

  it('fails the snapshot if the history cannot be compacted, and tries again at the next', async () => {
    const { store, write, configure, readSnapshot } = await openHistory();
    await write('put', 'secrets/a');
    await configure(aesgcm('one'), { identity: {} });
    await write('put', 'secrets/a');
    jest.spyOn(store, 'compact').mockRejectedValueOnce(new StoreError('no-leader'));
    await expect(readSnapshot()).rejects.toThrow('the history may have unencrypted copies');
    expect((await readSnapshot()).includes('password')).toBe(false);
  });
});
