// A real kube-apiserver with RBAC for the tests of one file, and processes that connect to it.
import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { existsSync } from 'node:fs';
import { mkdtemp, readFile, rm } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { createInterface } from 'node:readline';
import { connect } from '../../client/index.ts';
import { root } from '../docs/pages.ts';
import { onTestFinished } from '../support/cleanup.ts';
import { EnvtestCertificates } from '../support/certificates/envtest-certificates.ts';
import { EtcdProcess } from '../support/programs/etcd-process.ts';
import { withRealApiServer } from '../support/programs/real-apiserver.ts';
import { describeNeeding } from '../support/needing.ts';

export const kubeProgram = (name) => join(process.env.KUBE_BIN_DIR ?? '/nonexistent', name);

export const describeWithRealCluster = describeNeeding(
  'kube-apiserver in KUBE_BIN_DIR',
  existsSync(kubeProgram('kube-apiserver')),
);

export async function startRealCluster(extraFlags = {}) {
  const directory = await mkdtemp(join(tmpdir(), 'frontdesk-client-'));
  const certificates = new EnvtestCertificates(join(directory, 'certificates'));
  await certificates.write();
  const etcd = await EtcdProcess.start();
  let release, ended;
  const restart = await new Promise((resolve, reject) => {
    const use = (_api, _release, restartServer) => {
      resolve(restartServer);
      return new Promise((resolveUse) => (release = resolveUse));
    };
    const flags = { 'authorization-mode': 'RBAC', ...extraFlags };
    ended = withRealApiServer(kubeProgram('kube-apiserver'), etcd, certificates, use, flags)
      .catch(reject)
      .finally(() => Promise.all([etcd.stop(), rm(directory, { recursive: true })]));
  });
  const kubeconfigPath = join(certificates.directory, 'admin.kubeconfig');
  const kubeconfig = await readFile(kubeconfigPath, 'utf8');
  const [url] = /https:\S+\d/.exec(kubeconfig);
  return {
    kubeconfig,
    kubeconfigPath,
    client: await connect({ kubeconfig }),
    /** Resolves to the path of a kubeconfig for a user without any group. */
    addUser: (name) => certificates.user(url, name),
    restart,
    async stop() {
      release();
      await ended;
    },
  };
}

/** Starts a process that the end of the test kills, and collects its output. */
export function startProcess(file, args, env = {}) {
  const child = spawn(file, args, { cwd: root, env: { ...process.env, ...env } });
  const started = { child, lines: [], stderr: '', exited: once(child, 'close') };
  createInterface(child.stdout).on('line', (line) => started.lines.push(line));
  child.stderr.on('data', (chunk) => (started.stderr += chunk));
  onTestFinished(() => {
    child.kill('SIGKILL');
    return started.exited;
  });
  return started;
}

/** Runs an ES module, which can import the built `frontdesk/client`. */
export const startScript = (script, env) =>
  startProcess(process.execPath, ['--input-type=module', '--eval', script], env);
