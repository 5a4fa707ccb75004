// Restricts imports beyond the order of the layers, which is `layers` in ../project.mjs.

/** It may not use other modules, timers, clocks, randomness or async. Assertions are allowed. */
export const raftCore = 'store/consensus/raft';

/**
 * The client has a bundle of its own, which the server's rules would make three times as large.
 * Only the modules that load on demand may import them.
 */
export const clientRule = {
  onDemand: ['client/apply/check-replacement', 'client/diagnostics'],
  mayImport: [
    'client',
    'apiserver/apimachinery',
    'apiserver/kubeconfig',
    'apiserver/object-client',
    'apiserver/patch',
    'apiserver/paths',
    'apiserver/releases',
    'apiserver/schema',
    'runtime',
    'schemas',
  ],
};

/**
 * Maps a module to the only path prefixes that may import it. A new controller is a reconciler in a
 * registry, and controllers/README.md gives the reason for each one that has its own work queue.
 *
 * @type {Record<string, string[]>}
 */
export const moduleImporters = {
  'controllers/framework/reconcile/start-reconciler': ['controllers/registry'],
  'runtime/concurrency/work-queue': [
    'client/controller/',
    'controllers/framework/reconcile/runner',
    'controllers/certificates/trust-bundle-publisher',
    'controllers/crd/',
    'controllers/flow-control/default-config-ensurer',
    'controllers/garbage-collector/',
    'controllers/namespace/namespace-deletion',
    'controllers/rbac-reconciler',
    'controllers/resource-quota/',
    'controllers/service-account/token-controller',
    'controllers/service-allocations',
    'controllers/storage-version-migration/',
  ],
};

/**
 * Maps each npm package that is slow to load to the only path prefixes that may import it. An
 * import from anywhere else could load it at every start.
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
  '@opentelemetry/core': ['cluster/tracing/exporter'],
  '@opentelemetry/exporter-trace-otlp-grpc': ['cluster/tracing/exporter'],
  '@opentelemetry/resources': ['cluster/tracing/exporter'],
  '@opentelemetry/sdk-trace': ['cluster/tracing/exporter'],
  'prom-client': [
    'runtime/metrics/prometheus',
    'runtime/metrics/prom-client-collectors',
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
  jose: ['runtime/process/jose', 'apiserver/auth/authentication/oidc/jwks-cache'],
};
