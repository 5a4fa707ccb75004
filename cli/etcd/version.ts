// The output of `frontdesk etcd --version`. Harnesses and installers match `etcd Version: N.N.N`.
import { etcdVersion } from '../../store/index.ts';
import { packageVersion } from '../../apiserver/paths.ts';

export const versionText = (): string =>
  [
    `etcd Version: ${etcdVersion}`,
    `Git SHA: frontdesk-${packageVersion()}`,
    `Go Version: none, Node.js ${process.version}`,
    `Go OS/Arch: ${process.platform}/${goArchitecture[process.arch] ?? process.arch}`,
    '',
  ].join('\n');

const goArchitecture: Readonly<Record<string, string>> = { x64: 'amd64', ia32: '386' };
