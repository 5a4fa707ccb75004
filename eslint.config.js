// Lint rules and the import walls. The table `mayImport` is the law of who may import whom
// (docs/architecture.md draws it); everything else is style.
import { dirname, relative, resolve } from 'node:path';
import { fileURLToPath } from 'node:url';
import tseslint from 'typescript-eslint';

const root = dirname(fileURLToPath(import.meta.url));

const storeBase = [
  'store/kv',
  'store/errors',
  'store/clock',
  'store/sync-path',
  'store/metrics',
  'store/trace',
  'store/obstacles',
  'store/process-metrics',
  'store/http1',
  'store/http2',
  'store/join-chunks',
  'store/event-loop',
  'store/handshakes',
  'store/listen',
  'store/tls-options',
  'store/turnstile',
];
const apiBase = ['apiserver/object', 'apiserver/paths'];

/** Unit (folder, or file without its ending) -> units it may import. The longest matching unit counts. */
export const mayImport = {
  'store/kv': [],
  'store/errors': [],
  'store/clock': [],
  'store/sync-path': [],
  'store/metrics': [],
  'store/trace': ['store/clock', 'store/kv'],
  'store/obstacles': ['store/clock', 'store/errors'],
  'store/process-metrics': ['store/metrics'],
  'store/http1': ['store/backlog', 'store/join-chunks', 'store/key-changes', 'store/turnstile'],
  'store/backlog': ['store/turnstile'],
  'store/key-changes': [],
  'store/key-exchange': [],
  'store/http2': [],
  'store/join-chunks': [],
  'store/event-loop': storeBase,
  'store/greeters': ['store/clock'],
  'store/handshakes': ['store/clock', 'store/greeters'],
  'store/ask-silent': [],
  'store/listen': [
    'store/ask-silent',
    'store/clock',
    'store/handshakes',
    'store/key-changes',
    'store/tls-options',
  ],
  'store/tls-options': ['store/key-exchange'],
  'store/turnstile': [],
  'store/node': storeBase,
  'store/consensus/raft': [],
  'store/consensus/log': [...storeBase, 'store/consensus/raft'],
  'store/state/tables': storeBase,
  'store/auth': [...storeBase, 'store/node', 'store/state/tables'],
  'store/state': [...storeBase, 'store/node', 'store/state/tables', 'store/auth'],
  'store/consensus': [...storeBase, 'store/node', 'store/consensus', 'store/state', 'store/auth'],
  'store/etcd': [...storeBase, 'store/node'],
  'store/etcd-client': [...storeBase, 'store/node', 'store/etcd'],
  'store/backup': [
    ...storeBase,
    'store/node',
    'store/data-folder',
    'store/state',
    'store/auth',
    'store/consensus',
  ],
  'store/import-etcd': [
    ...storeBase,
    'store/node',
    'store/data-folder',
    'store/state',
    'store/auth',
    'store/consensus',
    'store/backup',
  ],
  'store/folder-lock': [],
  'store/data-folder': ['store/folder-lock'],
  'store/member': ['store'],
  'store/etcd-api': [...storeBase, 'store/node', 'store/etcd'],
  'store/on-demand': ['store'],
  'store/given-options': [],
  'store/checked-kv': ['store/kv', 'store/given-options'],
  'store/index': ['store'],
  'store/start-store': ['store'],

  'apiserver/object': [],
  'apiserver/paths': [],
  'apiserver/patch': apiBase,
  'apiserver/types': apiBase,
  'apiserver/pki': [...apiBase, 'store/index'],
  'apiserver/storage': [...apiBase, 'apiserver/types', 'store/index'],
  'apiserver/flags': [...apiBase, 'store/index'],
  'apiserver/encryption': [...apiBase, 'apiserver/storage', 'apiserver/kinds', 'store/index'],
  'apiserver/kinds': [
    ...apiBase,
    'apiserver/types',
    'apiserver/patch',
    'apiserver/cel',
    'apiserver/pki',
    'apiserver/storage',
  ],
  'apiserver/cel': [...apiBase, 'apiserver/types'],
  'apiserver/kubeconfig': apiBase,
  'apiserver/webhooks': [...apiBase, 'apiserver/kubeconfig', 'apiserver/kinds', 'store/index'],
  'apiserver/custom': [
    ...apiBase,
    'apiserver/webhooks',
    'apiserver/cel',
    'apiserver/types',
    'apiserver/patch',
    'apiserver/storage',
    'apiserver/kinds',
  ],
  'apiserver/access': [
    ...apiBase,
    'apiserver/cel',
    'apiserver/webhooks',
    'apiserver/storage',
    'apiserver/kinds',
    'apiserver/pki',
    'store/index',
  ],
  // Asks programs elsewhere, and evaluates expressions.
  'apiserver/access/webhook': [
    ...apiBase,
    'apiserver/storage',
    'apiserver/kinds',
    'apiserver/cel',
    'apiserver/webhooks',
    'apiserver/access',
    'store/index',
  ],
  'apiserver/admission': [
    'store/index',
    ...apiBase,
    'apiserver/webhooks',
    'apiserver/patch',
    'apiserver/cel',
    'apiserver/types',
    'apiserver/storage',
    'apiserver/kinds',
    'apiserver/custom',
    'apiserver/access',
    'apiserver/pki',
  ],
  'apiserver/rest': [
    ...apiBase,
    'apiserver/webhooks',
    'apiserver/types',
    'apiserver/patch',
    'apiserver/storage',
    'apiserver/kinds',
    'apiserver/custom',
    'apiserver/access',
    'apiserver/admission',
    'store/index',
  ],
  'apiserver/bootstrap': [
    ...apiBase,
    'apiserver/storage',
    'apiserver/kinds',
    'apiserver/rest',
    'apiserver/access',
    'store/index',
  ],
  'apiserver/http': [
    ...apiBase,
    'apiserver/types',
    'apiserver/storage',
    'apiserver/kinds',
    'apiserver/custom',
    'apiserver/access',
    'apiserver/pki',
    'apiserver/rest',
    'store/index',
  ],
  'apiserver/controllers': [
    ...apiBase,
    'apiserver/cel',
    'apiserver/types',
    'apiserver/storage',
    'apiserver/kinds',
    'apiserver/custom',
    'apiserver/access',
    'apiserver/pki',
    'apiserver/admission',
    'apiserver/rest',
    'apiserver/bootstrap',
    'store/index',
  ],
  // Run in a browser: of the server they know the story's types, and how a shell reads a name.
  'apiserver/console/page': [
    'apiserver/console/story',
    'apiserver/console/lessons',
    'apiserver/object/shell-word',
  ],
  'apiserver/console/lessons': ['apiserver/console/story'],
  'apiserver/console': [
    ...apiBase,
    'apiserver/storage',
    'apiserver/kinds',
    'apiserver/custom',
    'apiserver/access',
    'apiserver/http',
    'store/index',
  ],
  'apiserver/tracing': [...apiBase, 'apiserver/flags', 'apiserver/console', 'apiserver/http'],
  // The clock by its own name: types of the packed library need what a file names, and all that names.
  'apiserver/cluster': ['apiserver', 'store/index', 'store/clock'],
  'apiserver/index': ['apiserver', 'store/index', 'store/clock'],
  // As any user of the library.
  'apiserver/testing': ['apiserver/index'],
  cli: [
    'apiserver/cluster',
    'apiserver/console',
    'apiserver/flags',
    'apiserver/http/version',
    'apiserver/kubeconfig',
    'apiserver/object',
    'apiserver/patch',
    'apiserver/storage',
    'apiserver/paths',
    'apiserver/tracing',
    'store/index',
    'store/tls-options',
  ],
  scripts: [],
  test: ['store', 'apiserver', 'cli'],
};

/** Package -> the only files that may import it. */
const packageHomes = {
  lmdb: ['store/state/tables/lmdb-file'],
  express: ['apiserver/http/app', 'apiserver/console/app'],
  ajv: ['apiserver/types/compile-checks'],
  '@grpc/grpc-js': [
    'store/etcd/',
    'store/etcd-client/',
    'store/consensus/peers',
    'apiserver/tracing/exporter',
  ],
  '@opentelemetry/api': ['apiserver/tracing/exporter'],
  '@opentelemetry/exporter-trace-otlp-grpc': ['apiserver/tracing/exporter'],
  '@opentelemetry/resources': ['apiserver/tracing/exporter'],
  '@opentelemetry/sdk-trace': ['apiserver/tracing/exporter'],
  'prom-client': ['apiserver/http/metrics', 'apiserver/http/runtime-metrics'],
  'js-yaml': ['apiserver/object/yaml', 'apiserver/object/yaml-builder'],
  re2js: ['apiserver/types/custom/go-pattern'],
  '@peculiar/asn1-x509': [],
  '@peculiar/asn1-schema': [],
  msgpackr: ['store/consensus/packr'],
  'msgpackr/pack': ['store/consensus/packr'],
  protobufjs: [],
  bcryptjs: ['store/auth/'],
  '@noble/ciphers/salsa.js': ['apiserver/encryption/ciphers'],
  jose: ['store/auth/', 'apiserver/access/service-accounts/jwt', 'apiserver/access/openid/'],
  preact: ['apiserver/console/page/'],
  '@preact/signals': ['apiserver/console/page/'],
};

/** No node I/O, npm packages, timers, clock, randomness or async in these; assertions are fine. */
const pureFolders = ['store/consensus/raft', 'apiserver/object', 'apiserver/patch'];
const pureExceptions = {
  'apiserver/object/yaml': ['js-yaml', 'node:module'],
  'apiserver/object/yaml-builder': ['js-yaml'],
};

const unitOf = (path) =>
  Object.keys(mayImport)
    .filter((unit) => path === unit || path.startsWith(`${unit}/`))
    .sort((a, b) => b.length - a.length)[0];

const walls = {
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
        const homes = packageHomes[source];
        if (homes && !file.startsWith('test/') && !homes.some((home) => file.startsWith(home)))
          report(source);
        const pure = pureFolders.some((folder) => file.startsWith(`${folder}/`));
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
      const to = unitOf(target);
      if (to === undefined || from === undefined) return report(target);
      const allowed = mayImport[from].some(
        (unit) => target === unit || target.startsWith(`${unit}/`),
      );
      if (to !== from && !allowed) report(target);
    };
    return {
      ImportDeclaration: check,
      ExportNamedDeclaration: check,
      ExportAllDeclaration: check,
      ImportExpression: check,
    };
  },
};

/** Who tests with fake timers has them in place of the globals, also in a cluster of the same process: it would stand still. */
const replacedGlobals = ['setImmediate', 'setTimeout', 'setInterval', 'queueMicrotask'].map(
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
  // The examples are projects of their own.
  { ignores: ['dist*/**', 'node_modules/**', 'frontdesk-data/**', 'docs/examples/**'] },
  {
    files: ['**/*.{ts,tsx}', 'scripts/*.mjs'],
    extends: [tseslint.configs.strictTypeChecked],
    languageOptions: { parserOptions: { projectService: true, tsconfigRootDir: root } },
    plugins: { frontdesk: { rules: { walls } } },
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
    files: ['store/consensus/raft/**/*.ts', 'apiserver/object/**/*.ts', 'apiserver/patch/**/*.ts'],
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
      'store/clock.ts',
      'apiserver/cluster/server.ts',
      'apiserver/cluster/past/backup-server.ts',
      'cli/**/*.ts',
      'scripts/*.mjs',
      'test/{bench,chaos}/**/*.ts',
    ],
    rules: { 'no-restricted-syntax': 'off' },
  },
  {
    files: ['apiserver/**/*.{ts,tsx}', 'store/**/*.ts'],
    rules: { 'no-restricted-globals': ['error', ...replacedGlobals] },
  },
  {
    files: ['test/**/*.ts'],
    // Tests need no type annotations, so the rules that depend on types do not apply to them.
    extends: [tseslint.configs.disableTypeChecked],
    rules: {
      'max-lines-per-function': 'off',
      '@typescript-eslint/no-non-null-assertion': 'off',
    },
  },
);
