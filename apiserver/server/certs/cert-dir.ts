// An empty --cert-dir, as kube-apiserver treats it: it gets a certificate, which who started the server may read and trust.
import { existsSync } from 'node:fs';
import { servingHosts } from '../../pki/serving-sans.js';
import { openSelfSigned } from '../../pki/self-signed.js';
import type { Config } from '../../flags/config.js';
import { systemTimeMs } from '../../../store/index.js';

/** What is there stays, whoever made it. */
export async function fillCertDir(config: Config): Promise<void> {
  const { certDirFiles, servingFiles, bindAddress, serviceIpRanges } = config;
  if (certDirFiles === undefined || servingFiles !== undefined) return;
  if (existsSync(certDirFiles.certificate) || existsSync(certDirFiles.key)) return;
  await openSelfSigned({
    commonName: 'kube-apiserver',
    hosts: servingHosts(bindAddress, serviceIpRanges),
    nowMs: systemTimeMs(),
    paths: certDirFiles,
  });
}
