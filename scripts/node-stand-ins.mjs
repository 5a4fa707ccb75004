// The esbuild plugin that resolves Node's modules for the playground. playground/node/ has a stand-in
// for each module that a browser can provide. Any other import of Node's API fails the build and
// names its importer, unless that file is listed here as one that the playground never runs.
import { existsSync } from 'node:fs';
import { isBuiltin } from 'node:module';
import { relative } from 'node:path';
import { fromRoot, root } from './project.mjs';

/** These packages need sockets or files. */
const nodeOnlyPackages =
  /^(?:@grpc\/|@opentelemetry\/|prom-client|(?:https-proxy-agent|jose|lmdb|ws)$)/;

/**
 * The path prefixes of the code that needs sockets, files or certificates. It is bundled because
 * the server imports it, and throws a clear error if a request reaches it.
 */
const nodeOnlyFiles = [
  // Sockets and TLS.
  'runtime/net/',
  'apiserver/http/transport/',
  'apiserver/http/proxy/backend-request',
  'apiserver/http/exec/',
  'apiserver/http/response/http1-chunk',
  'apiserver/rest/subresources/proxy-targets',
  'apiserver/webhook-client/',
  'cluster/aggregator/',
  'cluster/flags/cluster-address',
  'console/app',
  'console/console-server',
  'console/session-auth',
  'store/consensus/peers/',
  'store/etcd-client/',
  'store/etcd-server/',
  // Certificates and keys.
  'apiserver/auth/authentication/',
  'apiserver/encryption/',
  'apiserver/pki/',
  'apiserver/kinds/certificates/',
  'controllers/certificates/',
  'controllers/cluster-authentication-trust',
  'cluster/server/auth/service-account-keys',
  'cluster/server/certs/',
  'cluster/server/storage-backend/shared-sans',
  'store/auth/token-option',
  'runtime/process/jose',
  'runtime/text/constant-time-equal',
  'apiserver/kinds/validation/certificate-data',
  'apiserver/kinds/validation/key-pair',
  // The etcd API's passwords and tokens.
  'node_modules/bcryptjs/',
  'store/member/member-auth',
  // The data directory.
  'runtime/files/git-ignore',
  'runtime/files/glob',
  'runtime/files/protect-secret',
  'runtime/files/replace-file',
  'runtime/files/sync-path',
  'runtime/files/write-output',
  'store/backend/',
  'store/backup/',
  'store/consensus/lmdb-backend-storage',
  'store/consensus/wal/disk',
  'store/data-dir',
  'store/import-etcd/',
  'store/member/kept-files',
  'store/member/member-storage',
  'store/member/start/disputed-marker',
  'store/recovery/',
  'store/replace-member-dir',
  // The package's files, and those that flags name.
  'apiserver/paths',
  'apiserver/kubeconfig/',
  'runtime/files/read-input',
  'cluster/server/admission/config-file',
  'cluster/server/auth/authorizers',
  'cluster/server/file-watcher',
  'cluster/server/flag-files',
  'cluster/server/initial-objects/',
  'cluster/server/serving/audit-file',
  'cluster/server/serving/rotating-log-file',
  'cluster/server/storage-backend/external-etcd',
  'console/report/',
  // The process: its metrics, memory, descriptors, threads and children.
  'cluster/server/serving/connection-limits',
  'runtime/memory/container-memory',
  'runtime/metrics/event-loop-monitor',
  'runtime/process/file-descriptors',
  'runtime/process/programs',
  'runtime/metrics/prometheus',
  'apiserver/http/metrics/',
  'apiserver/auth/authorization/webhook/webhook-metrics',
  'apiserver/rest/yaml-worker-client',
  'cluster/test-controls/run-command',
  // Compression, which the page never asks for.
  'apiserver/http/response/cached-document',
  'apiserver/http/response/write-response',
];

/**
 * The playground runs this file, although its directory is listed above. The file uses a portable
 * checksum if `node:zlib` has no `crc32c`, so it must not get a stand-in that throws.
 */
const checksumFile = 'store/backend/crc32c.ts';

/** The server loads these on demand, for sockets, files and its process. Leaving them out saves space. */
const omittedModules =
  /\/(?:etcd-api\.ts|check-encryption\.ts|aggregation\.ts|shared-settings\.ts|open-keys\.ts|page-links\.ts|stale-history\.ts|public-flags\.ts|slis\.ts|z-pages\.ts|\w+-config-reloader\.ts|etcd-client\/|import-etcd\/|consensus\/peers\/)/;

/** Returns the path of a module's stand-in, which may not exist. */
const standInOf = (/** @type {string} */ name) =>
  fromRoot('playground/node', `${name.replace(/^node:/, '')}.ts`);

/** @type {import('esbuild').Plugin} */
export const nodeStandIns = {
  name: 'node-stand-ins',
  setup(build) {
    build.onResolve({ filter: omittedModules }, ({ path, kind }) =>
      kind === 'dynamic-import' ? { path, namespace: 'node-only' } : undefined,
    );
    build.onResolve({ filter: /^[^.]/ }, ({ path: name, importer: importerPath, kind }) => {
      const importer = relative(root, importerPath).replaceAll('\\', '/');
      // A stand-in imports the npm package that has the name of its module.
      if (importer.startsWith('playground/node/') && !name.startsWith('node:')) return undefined;
      if (kind === 'entry-point') return undefined;
      if (!isBuiltin(name) && !nodeOnlyPackages.test(name) && name !== 'express') return undefined;
      if (isNodeOnly(importer) && !isComplete(name)) return { path: name, namespace: 'node-only' };
      // esbuild reports an export that the stand-in lacks, with the importer's file and line.
      if (existsSync(standInOf(name))) return { path: standInOf(name) };
      const text = `${importer} imports ${name}, which a browser does not have. Pass it in through the host, add a stand-in to playground/node/, or list the file in scripts/node-stand-ins.mjs if the playground never runs it.`;
      return { errors: [{ text }] };
    });
    build.onLoad({ filter: /./, namespace: 'node-only' }, ({ path: name }) => {
      const standIn = standInOf(name);
      const available = existsSync(standIn) ? `require(${JSON.stringify(standIn)})` : '{}';
      return {
        contents: `module.exports = require('./unavailable.ts').withUnavailableExports('${name}', ${available});`,
        resolveDir: fromRoot('playground/node'),
      };
    });
  },
};

const isNodeOnly = (/** @type {string} */ file) =>
  file !== checksumFile && nodeOnlyFiles.some((prefix) => file.startsWith(prefix));

/** These stand-ins have a default export, which a wrapper would hide. */
const isComplete = (/** @type {string} */ name) => name === 'node:assert/strict';
