/**
 * The areas whose scores docs/internals/verification.md reports. `sources` are files or folders.
 * `tests` are patterns as in test/tiers.mjs, and select only files of the quick tier. A surviving
 * mutant costs every test that reaches it, so list the tests that are about the area.
 *
 * @type {Record<string, { sources: string[], tests: string[] }>}
 */
export const areas = {
  raft: {
    sources: ['store/consensus/raft', 'store/consensus/wal'],
    tests: ['store/consensus/{raft,wal}/*', 'store-simulation/wal-crash'],
  },
  mvcc: {
    sources: ['store/state/mvcc', 'store/state/watch'],
    tests: ['store/state/**', 'contracts/key-value-store'],
  },
  storage: {
    sources: ['apiserver/storage'],
    tests: ['apiserver/storage/**', 'contracts/resource-storage'],
  },
  kinds: {
    sources: [
      'apiserver/kinds/core/pod',
      'apiserver/kinds/core/service',
      'apiserver/kinds/core/config-map.ts',
    ],
    tests: ['apiserver/kinds/{core,built-in-kinds}', 'apiserver/kinds/{core,validation}/**'],
  },
  collector: {
    sources: ['controllers/garbage-collector', 'client/apply'],
    tests: ['controllers/garbage-collector/*', 'client/**/*appl*', 'client/apply/*'],
  },
};
