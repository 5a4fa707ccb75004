// Starts and stops the etcd and kube-apiserver of a directory as Go's envtest does.
import assert from 'node:assert/strict';
import { execFileSync, spawn, type ChildProcess } from 'node:child_process';
import { once } from 'node:events';
import { mkdtempSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import { EnvtestCertificates } from '../support/certificates/envtest-certificates.ts';
import { freePorts } from '../support/network/free-ports.ts';
import { Http2Client, type Endpoint } from './http2-client.ts';
import { msPerClockTick, type Usage } from './server.ts';

export interface Programs {
  readonly etcd: string;
  readonly apiserver: string;
}

const pollIntervalMs = 100;
const maxPolls = 600;

/** Repeats `attempt` at envtest's interval until it succeeds. */
export async function poll<T>(attempt: () => Promise<T>): Promise<T> {
  for (let count = 1; ; count++) {
    try {
      return await attempt();
    } catch (error) {
      if (count === maxPolls) throw error;
      await sleep(pollIntervalMs);
    }
  }
}

/** Returns the CPU time of this process's children that have exited, from their start to their end. */
function readExitedChildrenCpuMs(): number {
  const fields = readFileSync('/proc/self/stat', 'utf8').split(') ')[1]!.split(' ');
  return (Number(fields[13]) + Number(fields[14])) * msPerClockTick;
}

/** Runs `suite` on a new control plane. The result includes its start and its stop. */
export async function measureControlPlane(
  programs: Programs,
  parentDirectory: string,
  suite: (endpoint: Endpoint) => Promise<void>,
): Promise<Usage> {
  const directory = mkdtempSync(join(parentDirectory, 'envtest-'));
  const certificates = new EnvtestCertificates(join(directory, 'certs'));
  await certificates.write();
  const [clientPort, peerPort, port] = await freePorts(3);
  const etcdUrl = `http://127.0.0.1:${clientPort}`;
  const endpoint = { port: port!, ...certificates.credentials('admin', 'system:masters') };
  const children: ChildProcess[] = [];
  const start = (program: string, args: readonly string[]): void => {
    execFileSync(program, ['--help'], { stdio: 'ignore' });
    children.unshift(spawn(program, args, { stdio: 'ignore' }));
  };
  const killAll = (): void => children.forEach((child) => child.kill('SIGKILL'));
  process.once('exit', killAll);

  const [cpuBeforeMs, startedMs] = [readExitedChildrenCpuMs(), performance.now()];
  start(programs.etcd, [
    `--advertise-client-urls=${etcdUrl}`,
    `--data-dir=${join(directory, 'etcd')}`,
    `--listen-client-urls=${etcdUrl}`,
    `--listen-peer-urls=http://127.0.0.1:${peerPort}`,
    '--unsafe-no-fsync=true',
  ]);
  await poll(async () => assert((await fetch(`${etcdUrl}/health`)).ok));
  start(programs.apiserver, apiserverFlags(certificates.directory, etcdUrl, endpoint.port));
  await poll(async () => {
    const client = new Http2Client(endpoint);
    await client.send({ method: 'GET', path: '/healthz' }).finally(() => client.close());
  });
  await suite(endpoint);
  for (const child of children) {
    assert(child.kill('SIGTERM'), `${child.spawnfile} has exited`);
    await once(child, 'exit');
  }
  process.off('exit', killAll);
  return {
    elapsedMs: performance.now() - startedMs,
    cpuMs: readExitedChildrenCpuMs() - cpuBeforeMs,
  };
}

const apiserverFlags = (certs: string, etcdUrl: string, port: number): string[] => [
  '--allow-privileged=true',
  '--authorization-mode=RBAC',
  '--bind-address=127.0.0.1',
  `--cert-dir=${certs}`,
  `--client-ca-file=${certs}/client-cert-auth-ca.crt`,
  '--disable-admission-plugins=ServiceAccount',
  `--etcd-servers=${etcdUrl}`,
  `--secure-port=${port}`,
  `--service-account-issuer=https://127.0.0.1:${port}/`,
  `--service-account-key-file=${certs}/sa-signer.crt`,
  `--service-account-signing-key-file=${certs}/sa-signer.key`,
  '--service-cluster-ip-range=10.0.0.0/24',
  // envtest does not pass these two. Without them, kube-apiserver needs a default route.
  '--advertise-address=127.0.0.1',
  '--endpoint-reconciler-type=none',
];
