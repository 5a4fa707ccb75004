// Lint rules and import boundaries. `layers` gives the order of the layers that
// docs/internals/architecture.md shows, and the `mayImport` table restricts the imports within that order.
import { dirname, relative, resolve } from 'node:path';
import { fileURLToPath } from 'node:url';
import tseslint from 'typescript-eslint';
import { layers } from './scripts/project.mjs';

const root = dirname(fileURLToPath(import.meta.url));

const storeBase = ['runtime', 'store/kv', 'store/errors', 'store/trace', 'store/fault-injection'];
const apiBase = ['apiserver/apimachinery', 'apiserver/paths', 'apiserver/releases', 'runtime'];

/**
 * Maps each unit (a directory, or a file without its extension) to the units that it may import.
 * A file belongs to the longest matching unit.
 */
export const mayImport = {
  runtime: [],

  'store/kv': [],
  'store/errors': ['runtime/error-message'],
  'store/trace': ['runtime', 'store/kv'],
  'store/fault-injection': ['runtime', 'store/errors'],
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
  'store/data-dir-lock': [],
  'store/data-dir': ['store/data-dir-lock'],
  'store/member': ['store', 'runtime'],
  'store/etcd-api': [...storeBase, 'store/member-api', 'store/etcd-server'],
  'store/lazy-imports': ['store', 'runtime'],
  'store/kv-argument-checks': ['store/kv', 'runtime'],
  'store/index': ['store', 'runtime'],
  'store/start-store': ['store', 'runtime'],

  'apiserver/apimachinery': [
    'runtime/scheduler/incremental',
    'runtime/compare',
    'runtime/quote-for-cmd',
    'runtime/utf8',
  ],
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
  'apiserver/rest': [
    ...apiBase,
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
  // Controllers and simulated nodes reach the REST layer only through ControllerApi.
  controllers: [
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
  // Browser code may import only the types of its responses, its lessons and shell quoting.
  'console/ui': [
    'console/events',
    'console/api-types',
    'console/report/report-types',
    'console/report/packed-report',
    'console/lessons',
    'apiserver/apimachinery/test-control-types',
    'apiserver/apimachinery/shell-quote',
    'apiserver/apimachinery/shells',
  ],
  'console/lessons': ['console/events'],
  console: [
    ...apiBase,
    'apiserver/storage',
    'apiserver/kinds',
    'apiserver/crd',
    'apiserver/auth',
    'apiserver/http',
    'store/index',
  ],
  cluster: [
    'cluster',
    'console',
    'simulation',
    'controllers',
    'apiserver',
    'store/index',
    'runtime',
  ],
  // The test controls are loaded on demand, and know nothing of the server that loads them.
  'cluster/test-controls': [
    ...apiBase,
    'cluster/cluster-error',
    'cluster/keep-process-alive',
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
    'cluster/server/report-file',
    'cluster/test-controls/wait-for',
    'cluster/test-controls/wait-types',
  ],
  checkers: [
    'cluster',
    'console/report/redactor',
    'console/report/secret-forms',
    'simulation',
    'controllers',
    'apiserver',
    'runtime',
  ],
  cli: [
    ...apiBase,
    'checkers',
    'cluster',
    'console',
    'apiserver/pki/self-signed',
    'apiserver/kinds/objects',
    'apiserver/kubeconfig',
    'apiserver/crd/json-path',
    'apiserver/patch',
    'apiserver/storage',
    'store/index',
  ],
  // The shell runs the client commands in a browser.
  'playground/shell': [
    ...apiBase,
    'cli',
    'cluster/client',
    'cluster/describe-failure',
    'cluster/flags/parser/help',
    'console/events',
  ],
  'playground/node': [],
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

/** Maps each npm package to the only path prefixes that may import it. */
const packageImporters = {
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
    'playground/node/module',
  ],
  re2js: ['apiserver/schema/regex/re2', 'playground/node/module'],
  '@peculiar/asn1-csr': ['apiserver/pki/'],
  '@peculiar/asn1-x509': ['apiserver/pki/'],
  '@peculiar/asn1-schema': ['apiserver/pki/'],
  asn1js: ['apiserver/pki/'],
  'lru-cache': ['runtime/ttl-cache', 'apiserver/admission/plugins/optional/token-bucket'],
  msgpackr: ['store/consensus/msgpack'],
  'msgpackr/pack': ['store/consensus/msgpack'],
  protobufjs: ['scripts/kubernetes-release'],
  bcryptjs: ['store/auth/'],
  '@noble/ciphers/salsa.js': ['apiserver/encryption/ciphers'],
  jose: ['runtime/jose', 'apiserver/auth/authentication/oidc/jwks-cache'],
  preact: ['console/ui/', 'playground/page/'],
  '@preact/signals': ['console/ui/', 'playground/page/'],
};

/** These may not use I/O, npm packages, timers, clocks, randomness or async. Assertions are allowed. */
const pureDirectories = ['store/consensus/raft', 'apiserver/apimachinery', 'apiserver/patch'];
const pureExceptions = {
  'apiserver/apimachinery/yaml/yaml': ['js-yaml', 'node:module'],
  'apiserver/apimachinery/yaml/builder': ['js-yaml'],
};

const unitOf = (path) =>
  Object.keys(mayImport)
    .filter((unit) => path === unit || path.startsWith(`${unit}/`))
    .sort((a, b) => b.length - a.length)[0];

/** Whether an import goes from one layer to a higher one. No row of `mayImport` can permit that. */
function pointsUpward(file, target) {
  const [from, to] = [file, target].map((path) => layers.indexOf(path.split('/')[0]));
  return to !== -1 && to < from;
}

const importBoundaries = {
  meta: { type: 'problem', schema: [], messages: { wall: '{{from}} may not import {{to}}' } },
  create(context) {
    const file = relative(root, context.filename).replace(/\.[cm]?[jt]sx?$/, '');
    const from = unitOf(file);
    const check = (node) => {
      if (typeof node.source?.value !== 'string') return;
      const source = node.source.value;
      const report = (to) => {
        context.report({ node, messageId: 'wall', data: { from: file, to } });
      };
      if (!source.startsWith('.')) {
        const importers = packageImporters[source];
        if (
          importers &&
          !file.startsWith('test/') &&
          !importers.some((prefix) => file.startsWith(prefix))
        )
          report(source);
        const pure = pureDirectories.some((dir) => file.startsWith(`${dir}/`));
        if (
          pure &&
          source !== 'node:assert/strict' &&
          !(pureExceptions[file] ?? []).includes(source)
        )
          report(source);
        return;
      }
      const target = relative(root, resolve(dirname(context.filename), source)).replace(
        /\.js$/,
        '',
      );
      if (target === 'schemas/built-in-types') return;
      const to = unitOf(target);
      if (to === undefined || from === undefined) return report(target);
      const allowed = mayImport[from].some(
        (unit) => target === unit || target.startsWith(`${unit}/`),
      );
      if ((to !== from && !allowed) || pointsUpward(file, target)) report(target);
    };
    return {
      ImportDeclaration: check,
      ExportNamedDeclaration: check,
      ExportAllDeclaration: check,
      ImportExpression: check,
    };
  },
};

/** Fake timers in a user's tests replace these globals, which would freeze an in-process cluster. */
const fakeableGlobals = ['setImmediate', 'setTimeout', 'setInterval', 'queueMicrotask'].map(
  (name) => ({ name, message: "Import it from 'node:timers'; for a microtask take a promise." }),
);

const clockGlobals = [
  {
    selector: "MemberExpression[object.name='Date'][property.name='now']",
    message: 'Take a Clock.',
  },
  {
    selector: "MemberExpression[object.name='Math'][property.name='random']",
    message: 'Take random as a parameter.',
  },
  { selector: 'CallExpression[callee.name=/^set(Timeout|Interval)$/]', message: 'Take a Clock.' },
  { selector: "NewExpression[callee.name='Date'][arguments.length=0]", message: 'Take a Clock.' },
];

export default tseslint.config(
  // The examples are separate projects.
  {
    ignores: [
      'dist*/**',
      'coverage/**',
      'node_modules/**',
      'frontdesk-data/**',
      'docs/examples/**',
      'schemas/**',
    ],
  },
  {
    files: ['**/*.{ts,tsx}', 'scripts/*.mjs'],
    extends: [tseslint.configs.strictTypeChecked],
    languageOptions: { parserOptions: { projectService: true, tsconfigRootDir: root } },
    plugins: { frontdesk: { rules: { walls: importBoundaries } } },
    rules: {
      'frontdesk/walls': 'error',
      '@typescript-eslint/consistent-type-imports': 'error',
      '@typescript-eslint/switch-exhaustiveness-check': [
        'error',
        { considerDefaultExhaustiveForUnions: true },
      ],
      '@typescript-eslint/restrict-template-expressions': [
        'error',
        { allowNumber: true, allowBoolean: true },
      ],
      'max-lines': ['error', { max: 400, skipBlankLines: true, skipComments: true }],
      'max-lines-per-function': ['error', { max: 60, skipBlankLines: true, skipComments: true }],
      'max-params': ['error', 5],
      'max-depth': ['error', 4],
      'no-restricted-syntax': ['error', ...clockGlobals],
      eqeqeq: 'error',
    },
  },
  {
    files: [
      'store/consensus/raft/**/*.ts',
      'apiserver/apimachinery/**/*.ts',
      'apiserver/patch/**/*.ts',
    ],
    rules: {
      'no-restricted-syntax': [
        'error',
        ...clockGlobals,
        { selector: ':function[async=true]', message: 'This folder is pure: no async.' },
      ],
    },
  },
  {
    files: [
      'runtime/clock.ts',
      'playground/node/timers.ts',
      'cluster/server/server.ts',
      'cluster/server/time-travel/backup-server.ts',
      'cli/**/*.ts',
      'cluster/client/*.ts',
      'scripts/*.mjs',
      'test/{bench,chaos}/**/*.ts',
    ],
    rules: { 'no-restricted-syntax': 'off' },
  },
  {
    files: ['{cluster,console,simulation,controllers,apiserver,store,runtime}/**/*.{ts,tsx}'],
    rules: {
      'no-restricted-globals': ['error', ...fakeableGlobals],
      'no-restricted-properties': [
        'error',
        { object: 'process', property: 'nextTick', message: 'Fake timers replace it.' },
      ],
    },
  },
  {
    files: ['test/**/*.ts'],
    // Tests need no type annotations, so the rules that depend on types do not apply to them.
    extends: [tseslint.configs.disableTypeChecked],
    rules: {
      // The tests of a module stay in one file, however many there are.
      'max-lines': 'off',
      'max-lines-per-function': 'off',
      '@typescript-eslint/no-non-null-assertion': 'off',
    },
  },
  {
    files: ['test/**/*.ts'],
    ignores: ['**/*.test.ts', 'test/{bench,chaos}/**'],
    rules: {
      'no-restricted-syntax': [
        'error',
        ...clockGlobals,
        {
          selector: 'Program > * > CallExpression[callee.name=/^(before|after)(All|Each)$/]',
          message: 'Only the first test file to import this helper would get the hook.',
        },
      ],
    },
  },
);
