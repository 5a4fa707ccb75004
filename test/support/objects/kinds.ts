// The built-in kinds, configured as in a server.
import { customResourceDefinition } from '../../../apiserver/crd/crd-strategy.js';
import type { Kind } from '../../../apiserver/kinds/kind.js';
import { builtInKinds } from '../../../apiserver/kinds/built-in-kinds.js';
import { defaultRelease } from '../../../apiserver/releases/release.js';

/** Returns the built-in kinds with the given Service CIDR. */
export const kindsOver = (range: string): Readonly<Record<string, Kind>> =>
  builtInKinds({
    serviceIpRanges: [range],
    nodePortRange: [30000, 32767],
    customResourceDefinition,
    release: defaultRelease,
  });

export const kinds = kindsOver('10.96.0.0/16');
