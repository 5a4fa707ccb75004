/**
 * The areas whose scores README.md reports. `sources` are files or folders.
 * `tests` are patterns, without `test/` and the suffix, for the tests that are about the area, which
 * the first pass uses. The second pass uses all tests.
 *
 * @type {Record<string, { sources: string[], tests: string[] }>}
 */
export const areas = {
  raft: {
    sources: ['store/consensus/raft', 'store/consensus/wal'],
    tests: ['store/consensus/{raft,wal}/*', 'store-simulation/wal-crash'],
  },
  membership: {
    sources: [
      'store/member/start/decide-start.ts',
      'store/member/start/target-relation.ts',
      'store/member/start/membership-guard.ts',
      'store/member/leader/check-join.ts',
      'store/member/leader/reconfiguration.ts',
      'store/member/operations.ts',
      'store/member/failure-tolerance.ts',
    ],
    tests: ['store/member/{start/*,operations,leader/membership-changes,leader/reconfiguration}'],
  },
  mvcc: {
    sources: ['store/state/mvcc', 'store/state/watch'],
    tests: ['store/state/**', 'contracts/key-value-store'],
  },
  storage: {
    sources: ['apiserver/storage'],
    tests: [
      'apiserver/storage/**',
      'apiserver/kinds/core/service/allocation',
      'apiserver/rest/{list-watch,local-watch,rest-handler,verbs/*}',
      'contracts/resource-storage',
    ],
  },
  kinds: {
    sources: [
      'apiserver/kinds/core/pod',
      'apiserver/kinds/core/service',
      'apiserver/kinds/core/config-map.ts',
    ],
    tests: [
      'apiserver/kinds/{apps,core,built-in-*,columns,columns/pod}',
      'client/diagnostics/inputs',
      'apiserver/kinds/{core,validation}/**',
      'apiserver/admission/plugins/resource-quota/pod-usage',
      'apiserver/rest/{ratcheting,release-rules,subresources/resize}',
      'differential/rules/**',
    ],
  },
  collector: {
    sources: ['controllers/garbage-collector', 'client/apply'],
    tests: ['controllers/garbage-collector/*', 'client/apply/*'],
  },
  auth: {
    sources: ['apiserver/auth'],
    tests: ['apiserver/auth/**', 'apiserver/http/filters/{authenticate,impersonate}'],
  },
  admission: {
    sources: ['apiserver/admission'],
    tests: ['apiserver/admission/**'],
  },
  rest: {
    sources: ['apiserver/rest', 'apiserver/patch'],
    tests: ['apiserver/{rest,patch}/**'],
  },
  controller: {
    sources: ['client/list-watch', 'client/controller'],
    tests: ['client/{list-watch,controller}/*'],
  },
  'audit-apf-naming': {
    sources: [
      'apiserver/admission/webhooks/audit-annotations.ts',
      'apiserver/http/audit',
      'apiserver/http/filters/audit.ts',
      'apiserver/http/filters/priority-and-fairness.ts',
      'apiserver/http/flow-control',
      'apiserver/kinds/flowcontrol',
      'cluster/server/serving/audit-file.ts',
      'cluster/server/serving/flow-control.ts',
      'controllers/crd/naming.ts',
      'controllers/flow-control',
    ],
    tests: [
      'apiserver/http/{audit,audit/*,filters/audit,filters/priority-and-fairness,flow-control/*}',
      'apiserver/kinds/priority-level-configuration',
      'cluster/server/serving/{audit-file,flow-control}',
      'controllers/{crd/naming,flow-control}',
      'differential/rules/histories/replays/{audit,flow-control}',
    ],
  },
};
