// The /version response, which clients use to check version skew. It reports the Kubernetes API
// version, with `frontdesk` as build metadata.
import type { Release } from '../../releases/release.ts';

const platforms: Readonly<Record<string, string>> = { x64: 'amd64', ia32: '386' };

export const gitVersionOf = ({ name }: Release): string => `v${name}.0+frontdesk`;

export function versionInfo(release: Release): Record<string, string> {
  const minor = String(release.minor);
  const emulation = {
    emulationMajor: '1',
    emulationMinor: minor,
    minCompatibilityMajor: '1',
    minCompatibilityMinor: String(release.minor - 1),
  };
  return {
    major: '1',
    minor,
    ...(release.minor >= 33 ? emulation : {}),
    gitVersion: gitVersionOf(release),
    gitCommit: '',
    gitTreeState: 'clean',
    buildDate: '1970-01-01T00:00:00Z',
    goVersion: `node${process.versions.node}`,
    compiler: `v8-${process.versions.v8}`,
    platform: `${process.platform}/${platforms[process.arch] ?? process.arch}`,
  };
}
