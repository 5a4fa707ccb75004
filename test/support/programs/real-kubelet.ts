// One real kubelet with one image and no CNI plugin. A test passes a script to `runIsolated`. That
// script starts an API server, calls `startRealKubelet`, and prints its results.
import { createHash } from 'node:crypto';
import * as fs from 'node:fs';
import { run } from './daemon.ts';
import { startNode } from './real-node.ts';
import { findProgram, requireIsolation } from './run-isolated.ts';

export const realNode = { name: 'real-node', ip: '192.0.2.1', port: 10250 };
/** The only image. It has every busybox command in /bin, and runs as root. */
export const busyboxImage = 'example.com/busybox:1';
/** Without a CNI plugin, the Node stays NotReady and runs only Pods with these fields. */
export const realPodFields = { nodeName: realNode.name, hostNetwork: true };

const dir = '/var/lib/busybox-image';

/** Resolves when the kubelet is healthy. See `startNode` for the parameters. */
export async function startRealKubelet(kubeconfigPath: string, config = {}, flags: string[] = []) {
  requireIsolation();
  // A bridge without ports serves as a dummy interface, and more kernels have its driver.
  run('ip', 'link', 'add', 'node0', 'type', 'bridge');
  run('ip', 'address', 'add', `${realNode.ip}/32`, 'dev', 'node0');
  run('ip', 'link', 'set', 'node0', 'up');
  const images = { archive: buildImage(), sandbox: busyboxImage, snapshotter: 'native' };
  const readLog = await startNode({ ...realNode, images, kubeconfigPath, config, flags });
  return { version: run('kubelet', '--version').trim(), readLog };
}

/** Writes an archive in the format of `docker save`, and returns its path. */
function buildImage() {
  const root = `${dir}/rootfs`;
  fs.mkdirSync(`${root}/bin`, { recursive: true });
  fs.mkdirSync(`${root}/tmp`);
  fs.copyFileSync(findProgram('busybox'), `${root}/bin/busybox`);
  for (const name of run('busybox', '--list').trim().split('\n'))
    if (name !== 'busybox') fs.symlinkSync('busybox', `${root}/bin/${name}`);
  run('tar', '-C', root, '-cf', `${dir}/layer.tar`, '.');
  const layer = fs.readFileSync(`${dir}/layer.tar`);
  const image = {
    architecture: process.arch === 'x64' ? 'amd64' : process.arch,
    os: 'linux',
    // The command suits a sandbox, and a server that exits cleanly on SIGTERM.
    config: { Env: ['PATH=/bin'], Cmd: ['sh', '-c', 'trap "exit 0" TERM; sleep 86400 & wait'] },
    rootfs: {
      type: 'layers',
      diff_ids: [`sha256:${createHash('sha256').update(layer).digest('hex')}`],
    },
  };
  const manifest = [{ Config: 'image.json', RepoTags: [busyboxImage], Layers: ['layer.tar'] }];
  fs.writeFileSync(`${dir}/image.json`, JSON.stringify(image));
  fs.writeFileSync(`${dir}/manifest.json`, JSON.stringify(manifest));
  run('tar', '-C', dir, '-cf', `${dir}/image.tar`, 'manifest.json', 'image.json', 'layer.tar');
  return `${dir}/image.tar`;
}
