// The servers that the benchmark compares.
import { execFileSync, spawnSync } from 'node:child_process';
import { generateKeyPairSync, randomUUID } from 'node:crypto';
import { existsSync, renameSync, rmSync } from 'node:fs';
import { delimiter, join, resolve } from 'node:path';
import { fileURLToPath } from 'node:url';
import { buildEarlier } from '../support/programs/earlier-build.ts';
import type { Target } from './server.ts';

const root = fileURLToPath(new URL('../..', import.meta.url));
const mainModule = 'dist/bundle/frontdesk/main.js';
const sibling = (name: string): string => fileURLToPath(new URL(name, import.meta.url));

const git = (...args: string[]): string =>
  spawnSync('git', args, { cwd: root, encoding: 'utf8' }).stdout?.trim() ?? '';

export const findOnPath = (name: string): string | undefined =>
  (process.env['PATH'] ?? '')
    .split(delimiter)
    .map((directory) => resolve(directory, name))
    .find((path) => existsSync(path));

interface BuildOptions {
  readonly name: string;
  readonly flags?: readonly string[];
  readonly profileDirectory?: string | undefined;
}

const commandFor = (flags: readonly string[]): string[] => [
  flags.some((flag) => flag.startsWith('--etcd-servers=')) ? 'apiserver' : 'serve',
  // Several servers may share the working directory.
  `--data-dir=data-${randomUUID()}`,
];

function frontdeskAt(directory: string, version: string, options: BuildOptions): Target {
  const { name, profileDirectory, flags: ownFlags = [] } = options;
  const nodeFlags = profileDirectory === undefined ? [] : ['--import', sibling('profiler.ts')];
  const program = [...nodeFlags, join(directory, mainModule)];
  return {
    name,
    kind: 'frontdesk',
    version,
    directory,
    profileDirectory,
    storeCommand: [process.execPath, ...program, 'etcd'],
    launch(server, flags) {
      server.spawnServer(process.execPath, [
        ...program,
        ...commandFor(flags),
        ...flags,
        ...ownFlags,
      ]);
    },
  };
}

export function currentBuild(options: BuildOptions): Target {
  const commit = git('describe', '--always', '--dirty', '--exclude=*');
  const version = ['frontdesk', commit, ...(options.flags ?? [])].join(' ');
  return { ...frontdeskAt(root, version, options), isCurrentBuild: true };
}

/** The result of `npm run build:executable`. It is run once here, which unpacks its files. */
export function standaloneExecutable(): Target {
  const program = join(root, 'dist/executable/frontdesk');
  if (!existsSync(program)) throw new Error('run `npm run build:executable` first');
  execFileSync(program, ['version']);
  return {
    name: 'executable',
    kind: 'frontdesk',
    version: 'the standalone executable',
    launch(server, flags) {
      server.spawnServer(program, [...commandFor(flags), ...flags]);
    },
  };
}

/** Accepts a built checkout, or a commit, which is built once and cached. */
export function earlierBuild(reference: string): Target {
  if (existsSync(join(reference, mainModule))) {
    const directory = resolve(reference);
    return frontdeskAt(directory, `frontdesk in ${reference}`, { name: reference });
  }
  const commit = git('rev-parse', '--verify', '--quiet', '--short', `${reference}^{commit}`);
  if (commit === '') throw new Error(`${reference} is neither a commit nor a built checkout`);
  const directory = join(root, 'dist-bench', commit);
  if (!existsSync(directory)) {
    console.error(`Building ${commit}`);
    const partial = `${directory}.partial`;
    rmSync(partial, { recursive: true, force: true });
    buildEarlier(commit, partial);
    // The commit's own bundler gives the build that its users ran.
    if (existsSync(join(partial, 'scripts/bundle.mjs')))
      execFileSync(process.execPath, ['scripts/bundle.mjs'], { cwd: partial });
    renameSync(partial, directory);
  }
  return frontdeskAt(directory, `frontdesk ${commit}`, { name: commit });
}

export const bareServer: Target = {
  name: 'Bare Node.js',
  kind: 'bare',
  version: 'a bare Node.js server',
  launch(server, flags) {
    server.spawnServer(process.execPath, [sibling('bare-server.mjs'), ...flags]);
  },
};

const versionOf = (program: string): string =>
  /\d+\.\d+\.\d+/.exec(execFileSync(program, ['--version'], { encoding: 'utf8' }))?.[0] ?? '';

/** kube-apiserver needs correct progress notifications, which came in etcd 3.4.31 and 3.5.13. */
function supportsListsFromCache(etcdVersion: string): boolean {
  const minimum = etcdVersion.startsWith('3.4.') ? '3.4.31' : '3.5.13';
  return etcdVersion.localeCompare(minimum, 'en', { numeric: true }) >= 0;
}

/** Returns undefined unless kube-apiserver and etcd are on PATH. */
export function realServer(): Target | undefined {
  const [apiserver, etcd] = [findOnPath('kube-apiserver'), findOnPath('etcd')];
  if (apiserver === undefined || etcd === undefined) return undefined;
  if (!supportsListsFromCache(versionOf(etcd))) {
    console.error(
      `Warning: with etcd ${versionOf(etcd)}, kube-apiserver cannot serve consistent lists from ` +
        'its cache, which favors frontdesk. Put a current etcd in --bin-dir.',
    );
  }
  const { privateKey } = generateKeyPairSync('ec', { namedCurve: 'P-256' });
  const signingKey = privateKey.export({ type: 'sec1', format: 'pem' }).toString();
  return {
    name: 'kube-apiserver',
    kind: 'real',
    version: `kube-apiserver ${versionOf(apiserver)} with etcd ${versionOf(etcd)}`,
    storeCommand: [etcd],
    launch(server, flags) {
      const keyPath = server.writeFile('service-account.key', signingKey);
      // kube-apiserver joins the values of a repeated flag.
      const hasModes = flags.some((flag) => flag.startsWith('--authorization-mode='));
      server.spawnServer(apiserver, [
        ...(hasModes ? [] : ['--authorization-mode=RBAC']),
        '--advertise-address=127.0.0.1',
        // The reconciler rejects a loopback address.
        '--endpoint-reconciler-type=none',
        `--service-account-key-file=${keyPath}`,
        `--service-account-signing-key-file=${keyPath}`,
        '--service-account-issuer=https://kubernetes.default.svc',
        '--service-cluster-ip-range=10.0.0.0/24',
        ...flags,
      ]);
    },
  };
}
