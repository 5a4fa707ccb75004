// Runs the contract suite against a real etcd. Each case needs an empty store and gets its own
// process, which starts while the previous case runs.
import { connectEtcd, type KeyValueStore } from '../../store/index.ts';
import { describeWithEtcd } from '../support/programs/describe-with-etcd.ts';
import { EtcdProcess, etcdVersion } from '../support/programs/etcd-process.ts';
import { keyValueStoreContract } from './key-value-store.ts';

/** A known deviation of etcd 3.4.23. */
const compactsTombstones = {
  // The delete stays visible until the background compaction reaches it.
  isCertain: false,
  reason: 'until 3.4.34 a compaction drops the delete at its own revision',
};
const exceptionsOf34 = new Map([
  [
    'rejects a put inside a delete of the same branch, in either order',
    {
      isCertain: true,
      reason: '3.4 does not compare a delete with the puts of a nested txn',
    },
  ],
  ['lets a nested delete follow a nested put of the same key, as etcd does', compactsTombstones],
  [
    'delivers a delete at the compaction revision to a watch that starts there (#18089, #19179)',
    compactsTombstones,
  ],
]);
const exceptionsOf37 = new Map([
  [
    'rejects a put inside a delete of the same branch, in either order',
    { isCertain: true, reason: 'the check for duplicates misses an open-ended delete' },
  ],
  [
    'lets a nested delete follow a nested put of the same key, as etcd does',
    { isCertain: false, reason: "a compaction keeps only a key's last event at its own revision" },
  ],
  [
    'keeps the lease of a key when other keys change',
    { isCertain: true, reason: 'keys_only leaves out the lease' },
  ],
]);

describeWithEtcd('a real etcd', () => {
  const running = new Set<EtcdProcess>();
  const start = async (): Promise<EtcdProcess> => {
    const etcd = await EtcdProcess.start();
    running.add(etcd);
    return etcd;
  };
  let next: Promise<EtcdProcess> | undefined;

  const open = async (): Promise<KeyValueStore> => {
    const etcd = await (next ?? start());
    next = start();
    const store = await connectEtcd({ endpoints: [etcd.endpoint] });
    const close = store.close.bind(store);
    store.close = async () => {
      await close();
      running.delete(etcd);
      await etcd.stop();
    };
    return store;
  };
  afterAll(async () => {
    await next;
    await Promise.all([...running].map((etcd) => etcd.stop()));
  });

  const [major = 0, minor = 0, patch = 0] = etcdVersion();
  const isOld = major === 3 && minor === 4 && patch < 34;
  keyValueStoreContract('the client of an etcd', open, {
    exceptions: isOld ? exceptionsOf34 : minor >= 7 ? exceptionsOf37 : new Map(),
    randomRuns: 8,
    isRealEtcd: true,
    isOldEtcd: isOld,
  });
});
