// The client commands' host on this machine: the process's streams, its files and the network.
import { existsSync } from 'node:fs';
import { mkdtemp, readdir, stat, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { basename, dirname, join, resolve } from 'node:path';
import { HttpTransport } from '../../client/transport/http-transport.ts';
import {
  localKubeconfig,
  readClientConfig,
  readCurrentContext,
  type ClientConfig,
} from '../../client/transport/kubeconfig-loader.ts';
import type { ClientTransport } from '../../client/transport/transport.ts';
import { localInputs } from '../../client/manifests/local-manifests.ts';
import { terminalShell } from '../../runtime/shell/terminal-shell.ts';
import { protectStdout } from '../../runtime/files/protect-secret.ts';
import { readInputFile } from '../../runtime/files/read-input.ts';
import { screenOf, stdoutScreen } from '../output/screen.ts';
import { markStartupComplete } from '../process/startup-complete.ts';
import { reportWarning, type ClientHost } from './host.ts';
import { formatKubeconfig } from './kubeconfig-writer.ts';

const tempDirPrefix = 'frontdesk-at-';

export const createLocalHost = (): ClientHost => ({
  name: 'frontdesk',
  stdout: (text) => process.stdout.write(text),
  stderr: (text) => process.stderr.write(text),
  stdoutBytes: (bytes) => process.stdout.write(bytes),
  protectStdout,
  // A terminal can be resized during a watch.
  get screen() {
    return stdoutScreen();
  },
  // The first use of process.stderr takes time, which most commands can save.
  get shell() {
    return terminalShell(process.stderr);
  },
  get errorScreen() {
    return screenOf(process.stderr);
  },
  manifests: {
    ...localInputs,
    rejectsLostContent: true,
    onWarning: (text, diagnostic) => {
      reportWarning(createLocalHost(), text, diagnostic);
    },
  },
  renderKustomization: async (directory) =>
    (await import('../../checkers/repository/kustomize/program.ts')).renderKustomization(directory),
  readFile: (path) => Promise.resolve(path).then(readInputFile),
  listFiles,
  kubeconfigs: {
    current: process.env['KUBECONFIG'] ?? '',
    findLocal: () => (existsSync(localKubeconfig) ? resolve(localKubeconfig) : ''),
    read: readClientConfig,
    readCurrentContext,
    writeTemporary,
    temporaryDirectoryOf,
  },
  connect,
  openEditor: async () => (await import('./local-editor.ts')).localEditor,
  checkKeyPair,
  controllersAdvice:
    'To run them, start the server with --simulated-nodes=1. Under `frontdesk learn`, run `frontdesk learn start-controllers`.',
});

async function connect(config: ClientConfig): Promise<ClientTransport> {
  const transport = await HttpTransport.open(config);
  return {
    async request(request) {
      const response = await transport.request(request);
      markStartupComplete();
      return response;
    },
    close() {
      transport.close();
    },
  };
}

async function checkKeyPair(certificate: string, key: string): Promise<void> {
  const { createPrivateKey, X509Certificate } = await import('node:crypto');
  if (!new X509Certificate(certificate).checkPrivateKey(createPrivateKey(key)))
    throw new Error('private key does not match public key');
}

async function listFiles(path: string): Promise<readonly string[] | undefined> {
  if (!(await stat(path)).isDirectory()) return undefined;
  const entries = await readdir(path, { withFileTypes: true });
  return entries.filter((entry) => entry.isFile()).map(({ name }) => name);
}

async function writeTemporary(config: ClientConfig, contextName: string): Promise<string> {
  const file = join(await mkdtemp(join(tmpdir(), tempDirPrefix)), 'kubeconfig');
  await writeFile(file, formatKubeconfig(config, contextName), { mode: 0o600 });
  return file;
}

function temporaryDirectoryOf(path: string): string | undefined {
  const dir = dirname(path);
  return dirname(dir) === tmpdir() && basename(dir).startsWith(tempDirPrefix) ? dir : undefined;
}
