// Generates a self-signed serving certificate in an empty --cert-dir, as kube-apiserver does.
import { existsSync } from 'node:fs';
import { dirname } from 'node:path';
import { servingSans } from '../../../apiserver/pki/serving-sans.ts';
import { openSelfSigned } from '../../../apiserver/pki/self-signed.ts';
import type { Config } from '../../flags/config.ts';
import { systemTimeMs } from '../../../runtime/time/clock.ts';
import { ignoreInGit, writtenNames } from '../../../runtime/files/git-ignore.ts';

/** Never overwrites an existing certificate or key. */
export async function fillCertDir(config: Config): Promise<void> {
  const { certDirFiles, servingFiles, bindAddress, serviceIpRanges } = config;
  if (certDirFiles === undefined || servingFiles !== undefined) return;
  if (existsSync(certDirFiles.certificate) || existsSync(certDirFiles.key)) return;
  await openSelfSigned({
    commonName: 'kube-apiserver',
    hosts: servingSans(bindAddress, serviceIpRanges),
    nowMs: systemTimeMs(),
    paths: certDirFiles,
  });
  ignoreInGit(dirname(certDirFiles.key), writtenNames.certDir);
}
