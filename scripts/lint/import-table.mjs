// The imports that each part of the source may have. `layers` gives the order of the layers that
// docs/internals/architecture.md shows, and these tables restrict the imports within that order.
import { readdirSync } from 'node:fs';
import { fromRoot, layers } from '../project.mjs';
/* oxlint-disable max-lines -- This is one table, with a row for each directory and package. */

const storeBase = [
  'store/cluster-operations',
  'runtime',
  'store/kv',
  'store/errors',
  'store/recovery-advice',
  'store/trace',
  'store/fault-injection',
  'store/raft-observer',
];
const apiBase = ['apiserver/apimachinery', 'apiserver/paths', 'apiserver/releases', 'runtime'];

const checkerBase = ['cluster', 'simulation', 'controllers', 'client', 'apiserver', 'runtime'];

/** @param {string} directory */
const filesIn = (directory) =>
  readdirSync(fromRoot(directory))
    .filter((name) => name.endsWith('.ts') && name !== 'index.ts')
    .map((name) => `${directory}/${name.slice(0, -'.ts'.length)}`);

/** The modules that the engines share. */
const checkerCores = [...filesIn('checkers'), 'checkers/repository'];

const tryStages = [
  'snapshot',
  'rules',
  'versions',
  'input',
  'trial',
  'prerequisites',
  'installers',
  'phases',
  'side-installations',
  'report',
];
const tryPublicTypes = ['types', 'rule-names', 'cases/types'].map((it) => `checkers/try/${it}`);

/** `try` and `test-controller` also have a cluster. */
const liveBase = [...checkerBase, ...checkerCores, 'checkers/live'];

const tryBase = [...liveBase, ...tryPublicTypes];
const installerBase = [
  ...tryBase,
  ...tryStages.slice(0, tryStages.indexOf('installers')).map((it) => `checkers/try/${it}`),
  ...filesIn('checkers/try/installers'),
];
const rendererStages = [
  'files',
  'programs',
  'kustomize',
  'secrets',
  'model',
  'helm',
  'downloads',
  'overlay',
  'flux',
  'argo',
  'clusters',
];
const repositoryBase = [
  ...checkerBase,
  ...filesIn('checkers'),
  'checkers/repository/kustomize/fields',
  'checkers/repository/programs/git',
];

const controllerStages = [
  'model',
  'pod',
  'programs',
  'normalize',
  'compare',
  'run',
  'clean-runs',
  'faults',
  'verdict',
  'input',
  'report',
];

/**
 * Returns the rows of a directory whose folders may each import `base` and the folders before them.
 * The files at its top may import all of them.
 *
 * @param {string} directory
 * @param {string[]} folders
 * @param {string[]} base
 * @returns {Record<string, string[]>}
 */
function inStages(directory, folders, base) {
  const units = folders.map((folder) => `${directory}/${folder}`);
  return {
    ...Object.fromEntries(units.map((unit, index) => [unit, [...base, ...units.slice(0, index)]])),
    [directory]: [...base, ...units],
  };
}

/**
 * Maps each unit (a directory, or a file without its extension) to the units that it may import.
 * A file belongs to the longest matching unit.
 *
 * @type {Record<string, string[]>}
 */
export const mayImport = {
  runtime: [],

  'store/kv': [],
  'store/recovery-advice': [],
  'store/errors': ['runtime/error-message'],
  'store/trace': ['runtime', 'store/kv'],
  'store/fault-injection': ['runtime', 'store/errors', 'store/raft-observer'],
  'store/raft-observer': ['runtime', 'store/consensus/raft'],
  'store/cluster-operations': [],
  'store/member-api': storeBase,
  'store/consensus/raft': [],
  'store/consensus/wal': [...storeBase, 'store/consensus/raft'],
  'store/backend': [...storeBase, 'store/data-dir'],
  'store/auth': [...storeBase, 'store/member-api', 'store/backend'],
  'store/state': [...storeBase, 'store/member-api', 'store/backend', 'store/auth'],
  'store/consensus': [
    ...storeBase,
    'store/backend',
    'store/member-api',
    'store/consensus',
    'store/state',
    'store/auth',
  ],
  'store/etcd-server': [...storeBase, 'store/member-api'],
  'store/etcd-client': [...storeBase, 'store/member-api', 'store/etcd-server'],
  'store/backup': [
    ...storeBase,
    'store/backend',
    'store/member-api',
    'store/data-dir',
    'store/state',
    'store/auth',
    'store/consensus',
  ],
  'store/import-etcd': [
    ...storeBase,
    'store/backend',
    'store/member-api',
    'store/data-dir',
    'store/state',
    'store/auth',
    'store/consensus',
    'store/backup',
    'store/etcd-server',
  ],
  'store/recovery': [
    ...storeBase,
    'store/backend',
    'store/member-api',
    'store/member-defaults',
    'store/data-dir',
    'store/state',
    'store/consensus',
    'store/backup',
    'store/import-etcd',
  ],
  'store/member-defaults': [],
  'store/data-dir-lock': [],
  'store/data-dir': ['store/data-dir-lock', 'runtime/sync-path'],
  'store/member': ['store', 'runtime'],
  'store/etcd-api': [...storeBase, 'store/member-api', 'store/etcd-server'],
  'store/lazy-imports': ['store', 'runtime'],
  'store/kv-argument-checks': ['store/kv', 'runtime'],
  'store/index': ['store', 'runtime'],
  'store/start-store': ['store', 'runtime'],

  'apiserver/apimachinery': ['runtime/scheduler/incremental', 'runtime/compare', 'runtime/utf8'],
  'apiserver/paths': [],
  'apiserver/patch': ['apiserver/apimachinery', 'runtime/compare'],
  'apiserver/schema': apiBase,
  'apiserver/releases': [...apiBase, 'apiserver/schema', 'apiserver/cel'],
  'apiserver/pki': [...apiBase, 'store/index'],
  'apiserver/storage': [...apiBase, 'apiserver/schema', 'store/index'],
  'cluster/flags': [...apiBase, 'store/index'],
  'apiserver/encryption': [...apiBase, 'apiserver/storage', 'apiserver/kinds', 'store/index'],
  'apiserver/kinds': [
    ...apiBase,
    'apiserver/schema',
    'apiserver/patch',
    'apiserver/cel',
    'apiserver/pki',
    'apiserver/storage',
  ],
  'apiserver/cel': [...apiBase, 'apiserver/schema'],
  'apiserver/kubeconfig': apiBase,
  'apiserver/webhook-client': [
    ...apiBase,
    'apiserver/kubeconfig',
    'apiserver/kinds',
    'store/index',
  ],
  'apiserver/crd': [
    ...apiBase,
    'apiserver/webhook-client',
    'apiserver/cel',
    'apiserver/schema',
    'apiserver/patch',
    'apiserver/storage',
    'apiserver/kinds',
  ],
  'apiserver/auth': [
    ...apiBase,
    'apiserver/cel',
    'apiserver/webhook-client',
    'apiserver/storage',
    'apiserver/kinds',
    'apiserver/pki',
    'store/index',
  ],
  // The webhook authorizer calls external services and evaluates CEL expressions.
  'apiserver/auth/authorization/webhook': [
    ...apiBase,
    'apiserver/storage',
    'apiserver/kinds',
    'apiserver/cel',
    'apiserver/webhook-client',
    'apiserver/auth',
    'store/index',
  ],
  'apiserver/admission': [
    'store/index',
    ...apiBase,
    'apiserver/webhook-client',
    'apiserver/patch',
    'apiserver/cel',
    'apiserver/schema',
    'apiserver/storage',
    'apiserver/kinds',
    'apiserver/crd',
    'apiserver/auth',
    'apiserver/pki',
  ],
  'apiserver/object-client': apiBase,
  'apiserver/rest': [
    ...apiBase,
    'apiserver/object-client',
    'apiserver/webhook-client',
    'apiserver/schema',
    'apiserver/patch',
    'apiserver/storage/index',
    'apiserver/kinds',
    'apiserver/crd',
    'apiserver/auth',
    'apiserver/admission',
  ],
  'apiserver/api-deps': [
    'apiserver/rest',
    'apiserver/storage',
    'apiserver/webhook-client',
    'store/index',
  ],
  'apiserver/bootstrap': [
    ...apiBase,
    'apiserver/storage',
    'apiserver/kinds',
    'apiserver/rest',
    'apiserver/api-deps',
    'apiserver/auth',
    'store/index',
  ],
  'apiserver/http': [
    ...apiBase,
    'apiserver/schema',
    'apiserver/storage',
    'apiserver/kinds',
    'apiserver/crd',
    'apiserver/auth',
    'apiserver/pki',
    'apiserver/rest',
    'apiserver/api-deps',
    'apiserver/webhook-client',
    'store/index',
  ],
  client: [
    ...apiBase,
    'client/apply/check-replacement',
    'client/diagnostics',
    'apiserver/kubeconfig',
    'apiserver/object-client',
    'apiserver/patch',
    'apiserver/schema',
  ],
  // Only `apply --force` loads this module, which needs the server's rules for what a deletion frees.
  'client/apply/check-replacement': [
    ...apiBase,
    'client',
    'apiserver/admission',
    'apiserver/kinds',
  ],
  'client/diagnostics': [
    ...apiBase,
    'apiserver/patch',
    'apiserver/schema',
    'apiserver/kinds',
    'apiserver/rest',
  ],
  // Controllers and simulated nodes reach the REST layer only through ControllerApi.
  controllers: [
    'client',
    ...apiBase,
    'apiserver/cel',
    'apiserver/schema',
    'apiserver/storage',
    'apiserver/kinds',
    'apiserver/crd',
    'apiserver/auth',
    'apiserver/pki',
    'apiserver/admission',
    'apiserver/bootstrap',
    'store/index',
  ],
  'cluster/aggregator': [
    ...apiBase,
    'apiserver/storage',
    'apiserver/kinds',
    'apiserver/auth',
    'apiserver/pki',
    'apiserver/webhook-client',
    'apiserver/http',
    'controllers/framework',
    'store/index',
  ],
  simulation: [
    'client',
    'apiserver/bootstrap',
    ...apiBase,
    'apiserver/kinds',
    'apiserver/rest/rest-request',
    'apiserver/schema/validate-input',
    'apiserver/storage/cache/entry',
    'apiserver/admission',
    'controllers',
    'apiserver/http/endpoints/version',
    'store/index',
  ],
  // Browser code may import only the types of its responses, its lessons and pure helpers.
  'console/ui': [
    'console/events',
    'console/key-categories',
    'console/api-types',
    'console/report/report-types',
    'console/report/packed-report',
    'console/lessons',
    'console/ui/lab/lab-dialog',
    'apiserver/apimachinery/test-control-types',
    'runtime/columns',
    'runtime/format-bytes',
    'runtime/pluralize',
    'runtime/shell/shell-quote',
    'runtime/shell/shells',
  ],
  'console/ui/lab': ['console/ui', 'console/lab', 'console/lessons', 'runtime/pluralize'],
  'console/lab': ['console/lessons', 'store/consensus/raft'],
  'console/lessons': ['console/events', 'console/api-types'],
  console: [
    ...apiBase,
    'client/redaction',
    'console/lessons',
    'apiserver/storage',
    'apiserver/kinds',
    'apiserver/crd',
    'apiserver/auth',
    'apiserver/http',
    'store/index',
    'store/consensus/raft/report',
  ],
  cluster: [
    'cluster',
    'console',
    'simulation',
    'controllers',
    'client',
    'apiserver',
    'store/index',
    'runtime',
  ],
  // The test controls are loaded on demand, and know nothing of the server that loads them.
  'cluster/test-controls': [
    ...apiBase,
    'client/list-watch',
    'cluster/cluster-error',
    'simulation',
    'apiserver/schema/validate-input',
    'apiserver/storage',
    'apiserver/kinds',
    'apiserver/auth',
    'apiserver/rest',
    'apiserver/api-deps',
    'apiserver/http',
    'apiserver/kubeconfig',
    'store/index',
  ],
  'cluster/tracing': [...apiBase, 'cluster/flags', 'console', 'apiserver/http'],
  // The test helpers reach the cluster only through the public API.
  'cluster/testing': [
    'cluster/index',
    'cluster/server/keep-on-failure',
    'cluster/server/print-warning',
    'cluster/server/report-file',
    'cluster/test-controls/wait-for',
    'cluster/test-controls/wait-types',
  ],
  checkers: checkerBase,
  'checkers/index': [...checkerBase, 'checkers'],
  ...inStages('checkers/try', tryStages, tryBase),
  'checkers/try/installers/gitops/trial-context': installerBase,
  'checkers/try/installers/gitops/reconcile': [
    ...installerBase,
    'checkers/try/installers/gitops/trial-context',
  ],
  'checkers/try/installers/gitops': [...installerBase, 'checkers/try/installers/gitops'],
  'checkers/try/installers/plan': [...installerBase, 'checkers/try/installers/gitops'],
  'checkers/live': [...checkerBase, ...checkerCores],
  ...inStages('checkers/repository', rendererStages, repositoryBase),
  'checkers/validate': [...checkerBase, ...checkerCores],
  ...inStages('checkers/test-controller', controllerStages, liveBase),
  cli: [
    ...apiBase,
    'checkers',
    'cluster',
    'console',
    'client',
    'apiserver/pki/self-signed',
    'apiserver/kinds/columns/duration',
    'apiserver/kinds/objects',
    'apiserver/kubeconfig',
    'apiserver/crd/json-path',
    'apiserver/crd/json-path-parser',
    'apiserver/patch',
    'apiserver/storage',
    'store/index',
  ],
  // The shell runs the client commands in a browser.
  'playground/shell': [
    ...apiBase,
    'cli',
    'client',
    'cluster/flags/parser',
    'console/events',
    'playground/cluster/etcd-protocol',
    'store/backup/byte-source',
    'store/backup/status',
    'store/errors',
    'store/etcd-server/version',
    'store/kv',
  ],
  'playground/node': ['console/ui/lab/browser-assert'],
  'playground/cluster': [
    'playground/node/unavailable',
    'cluster',
    'console',
    'apiserver',
    'store',
    'runtime',
  ],
  'playground/page': [
    'playground/shell',
    'playground/cluster/channel',
    'playground/cluster/etcd-protocol',
    'playground/cluster/protocol',
    'console/ui',
    'console/lessons',
    'console/events',
    'apiserver/paths',
    'runtime',
  ],
  // No other unit lists the package's entry point, so nothing may import it.
  index: ['checkers/index', 'cluster/index'],
  scripts: [],
  test: layers,
};

/**
 * Maps each npm package to the only path prefixes that may import it.
 *
 * @type {Record<string, string[]>}
 */
export const packageImporters = {
  lmdb: ['store/backend/lmdb-file'],
  express: ['apiserver/http/endpoints/non-resource-routes', 'console/app'],
  ajv: ['apiserver/schema/compile-validators', 'scripts/build-validators'],
  '@grpc/grpc-js': [
    'store/etcd-server/',
    'store/etcd-client/',
    'store/consensus/peers',
    'cluster/tracing/exporter',
  ],
  '@opentelemetry/api': ['cluster/tracing/exporter'],
  '@opentelemetry/exporter-trace-otlp-grpc': ['cluster/tracing/exporter'],
  '@opentelemetry/resources': ['cluster/tracing/exporter'],
  '@opentelemetry/sdk-trace': ['cluster/tracing/exporter'],
  'prom-client': [
    'runtime/prometheus',
    'runtime/prom-client-collectors',
    'apiserver/http/metrics/runtime-metrics',
    'apiserver/auth/authorization/webhook/webhook-metrics',
  ],
  ws: ['apiserver/http/transport/websocket', 'apiserver/http/exec/websocket'],
  'js-yaml': [
    'apiserver/apimachinery/yaml/yaml',
    'apiserver/apimachinery/yaml/builder',
    'apiserver/apimachinery/yaml/source-map',
    'cli/client-program',
    'cli/validate-program',
    'playground/node/module',
    'scripts/client-require',
  ],
  re2js: ['apiserver/schema/regex/re2', 'playground/node/module'],
  '@peculiar/asn1-csr': ['apiserver/pki/'],
  '@peculiar/asn1-x509': ['apiserver/pki/'],
  '@peculiar/asn1-schema': ['apiserver/pki/'],
  asn1js: ['apiserver/pki/'],
  'lru-cache': [
    'runtime/ttl-cache',
    'apiserver/admission/plugins/optional/token-bucket',
    'checkers/validate/workspace/',
    'checkers/repository/model/render-cache',
    'checkers/repository/files/source-files',
  ],
  msgpackr: ['store/consensus/msgpack'],
  'msgpackr/pack': ['store/consensus/msgpack'],
  'protobufjs-8': ['scripts/kubernetes-release'],
  bcryptjs: ['store/auth/'],
  '@noble/ciphers/salsa.js': ['apiserver/encryption/ciphers'],
  'semver/functions/compare-loose.js': ['checkers/repository/downloads/'],
  'semver/functions/satisfies.js': ['checkers/repository/helm/remote-chart'],
  jose: ['runtime/jose', 'apiserver/auth/authentication/oidc/jwks-cache'],
  preact: ['console/ui/', 'playground/page/'],
  '@preact/signals': ['console/ui/', 'playground/page/'],
};

/** These may not use I/O, npm packages, timers, clocks, randomness or async. Assertions are allowed. */
export const pureDirectories = [
  'console/lab',
  'store/consensus/raft',
  'apiserver/apimachinery',
  'apiserver/patch',
];

/**
 * The modules that a file in a pure directory may import all the same.
 *
 * @type {Record<string, string[]>}
 */
export const pureExceptions = {
  'apiserver/apimachinery/yaml/yaml': ['js-yaml', 'node:module'],
  'apiserver/apimachinery/yaml/builder': ['js-yaml'],
  'apiserver/apimachinery/yaml/source-map': ['js-yaml'],
};
