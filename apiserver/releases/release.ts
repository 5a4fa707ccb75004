// A Kubernetes release with its feature gates. It answers what a server does with each row of
// features.ts.
import { features, type Feature } from './features.ts';
import { gates, type GateName } from './gates.ts';

export const oldestMinor = 30;
export const defaultMinor = 36;
export const newestMinor = 37;

/** An unknown field is dropped too, but strict field validation also reports it. */
export type Effect = 'keeps' | 'drops' | 'unknown' | 'rejects';

export type GateSettings = Readonly<Partial<Record<GateName, boolean>>>;

export interface ReleaseOptions {
  /** For example, 32 for Kubernetes 1.32. */
  readonly minor: number;
  /** The gates that --feature-gates sets. */
  readonly gates?: GateSettings;
  /**
   * Reports the release and serves its kinds, but otherwise behaves as the default one. `try` uses
   * this to explain what an older release would do, without failing at the first difference.
   */
  readonly isNominal?: boolean;
}

const kindFeatures = features.filter(({ kind }) => kind !== undefined);

export class Release {
  readonly minor: number;
  /** For example, `1.32`. */
  readonly name: string;
  /** The gates that --feature-gates sets. */
  readonly gates: GateSettings;
  /** The release whose fields, values and gates apply. */
  readonly #behavesAs: number;

  constructor({ minor, gates: settings = {}, isNominal = false }: ReleaseOptions) {
    this.minor = minor;
    this.name = `1.${minor}`;
    this.gates = settings;
    this.#behavesAs = isNominal ? defaultMinor : minor;
  }

  isEnabled(gate: GateName): boolean {
    const { enabled = Infinity, reverted } = gates[gate];
    return this.gates[gate] ?? (this.#behavesAs >= enabled && this.#behavesAs !== reverted);
  }

  /**
   * Whether a validation rule or warning applies, given its first minor release or its gate. This
   * also holds for a nominal release, because features.ts has no row with which to explain a rule.
   */
  hasRule(since: number | GateName): boolean {
    if (typeof since === 'number') return this.minor >= since;
    return this.gates[since] ?? this.minor >= (gates[since].enabled ?? Infinity);
  }

  /** Whether the release has the feature at all, even if its gate is off. */
  knows({ since = oldestMinor, removed = Infinity, kind }: Feature): boolean {
    const minor = kind === undefined ? this.#behavesAs : this.minor;
    return minor >= since && minor < removed;
  }

  effectOf(feature: Feature): Effect {
    const { gate, field, value, keptIn, whenOff = 'drops' } = feature;
    if (!this.knows(feature))
      return field !== undefined && value === undefined ? 'unknown' : 'rejects';
    if (gate === undefined || this.isEnabled(gate) || keptIn === this.#behavesAs) return 'keeps';
    return field === undefined ? 'rejects' : whenOff;
  }

  serves(apiVersion: string, kind: string, subresource?: string): boolean {
    const feature = findKindFeature(apiVersion, kind, subresource);
    return feature === undefined || this.effectOf(feature) === 'keeps';
  }
}

/** Servers share it, and with it whatever is compiled for it. */
export const defaultRelease = new Release({ minor: defaultMinor });

export const findKindFeature = (
  apiVersion: string,
  kind: string,
  subresource?: string,
): Feature | undefined =>
  kindFeatures.find(
    (it) => it.kind === kind && it.apiVersion === apiVersion && it.subresource === subresource,
  );

/**
 * Returns `1.31` for `1.31`, `v1.31.4` or a provider's version such as `v1.31.4-eks-2d5f260`.
 * @throws Error if the release is not supported.
 */
export function parseRelease(text: string): string {
  const minor = Number(/^v?1\.([1-9]\d)(?:\.\d+(?:[-+].+)?)?$/.exec(text)?.[1]);
  if (minor >= oldestMinor && minor <= newestMinor) return `1.${minor}`;
  throw new Error(`expected a release from 1.${oldestMinor} to 1.${newestMinor}`);
}

/** Takes a result of `parseRelease`. */
export const minorOf = (name: string): number => Number(name.slice('1.'.length));
