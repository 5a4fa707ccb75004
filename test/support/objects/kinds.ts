// The built-in kinds, configured as in a server.
import { customResourceDefinition } from '../../../apiserver/crd/crd-strategy.ts';
import type { Kind } from '../../../apiserver/kinds/kind.ts';
import { builtInKinds } from '../../../apiserver/kinds/built-in-kinds.ts';
import { defaultRelease } from '../../../apiserver/releases/release.ts';

/** Returns the built-in kinds with the given Service CIDR. */
export const kindsOver = (
  range: string,
  release = defaultRelease,
): Readonly<Record<string, Kind>> =>
  builtInKinds({
    serviceIpRanges: [range],
    nodePortRange: [30000, 32767],
    customResourceDefinition,
    release,
  });

export const kinds = kindsOver('10.96.0.0/16');
