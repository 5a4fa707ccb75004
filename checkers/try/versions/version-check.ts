// Finds the problems of the rule `kubernetes-version`. It watches the user's writes, and reports
// what the release of --kubernetes-version would reject or drop, as in `1.32 drops spec.hostUsers`.
// A `Write` lists a request's uses of "features": kinds, fields and values that some releases lack.
//
// For a release older than frontdesk's default one, the server only reports that version and serves
// its kinds. It still accepts and stores what the default release would, so that one run finds all
// differences. For a newer release, the server really behaves as that release.
import { ApiError } from '../../../apiserver/apimachinery/api-error.ts';
import type { KubeObject } from '../../../apiserver/apimachinery/kube-object.ts';
import {
  defaultMinor,
  defaultRelease,
  minorOf,
  Release,
  type GateSettings,
} from '../../../apiserver/releases/release.ts';
import type { RestRequest } from '../../../apiserver/rest/rest-request.ts';
import type { CheckedCluster } from '../../live/checked-cluster.ts';
import type { Problem } from '../rules/rule.ts';
import { isUserRequest } from '../snapshot/snapshot.ts';
import type { LowestRelease } from '../types.ts';
import {
  findDifferences,
  findLowestRelease,
  isNewerThanDefault,
  type Difference,
  type Write,
} from './compare.ts';
import { describeWrite } from './describe-write.ts';
import { findUses } from './find-uses.ts';

interface ReleaseSettings {
  readonly kubernetesVersion?: string | undefined;
  readonly gates: GateSettings;
}

/**
 * Returns the release that /version and discovery show, from which Helm takes `.Capabilities`. An
 * older one is "nominal": it does not change how objects are validated.
 */
export function reportedRelease({ kubernetesVersion, gates }: ReleaseSettings): Release {
  if (kubernetesVersion === undefined && Object.keys(gates).length === 0) return defaultRelease;
  const minor = minorOf(kubernetesVersion ?? defaultRelease.name);
  return new Release({ minor, gates, isNominal: minor < defaultMinor });
}

function writeOfManifest(manifest: KubeObject): Write {
  const { apiVersion, kind, metadata } = manifest;
  const objectName = { apiVersion, kind, namespace: metadata.namespace, name: metadata.name ?? '' };
  // In a strict write, as kubectl sends it, an unknown field is rejected and not just dropped.
  return { object: objectName, uses: findUses(objectName, manifest), isStrict: true };
}

/** An unknown field is a 400, or a 500 in a server-side apply. An invalid value is a 422. */
const isAboutContent = (error: unknown): boolean =>
  error instanceof ApiError && [400, 422, 500].includes(error.code);

/** Returns undefined if the body cannot be decoded, or uses no feature. */
function readRejectedWrite(request: RestRequest): Write | undefined {
  try {
    return describeWrite(request);
  } catch (error) {
    if (error instanceof ApiError) return undefined;
    throw error;
  }
}

/** Keeps only the uses of features that a release after the default one treats differently. */
function withOnlyNewerFeatures(write: Write): Write {
  return { ...write, uses: write.uses.filter(isNewerThanDefault) };
}

type VersionProblem = Problem<Pick<Difference, 'isHarmless' | 'requiredGate'>>;

export class VersionCheck {
  readonly #settings: ReleaseSettings;
  readonly #onProblem: (problem: VersionProblem) => void;
  readonly #writes: Write[] = [];

  /** Without a release, it reports only the features that are newer than the default release. */
  constructor(
    cluster: Pick<CheckedCluster, 'observeWrites'>,
    settings: ReleaseSettings,
    onProblem: (problem: VersionProblem) => void,
  ) {
    this.#settings = settings;
    this.#onProblem = onProblem;
    cluster.observeWrites((request, reply) => {
      if (!isUserRequest({ user: request.user.name })) return;
      reply.then(
        () => {
          const write = describeWrite(request);
          if (write !== undefined) this.#checkWrite(write);
        },
        (error: unknown) => {
          // kubectl or Helm prints the rejection, but cannot tell the user that a newer release
          // has the field or value. Only that is left to report.
          if (!isAboutContent(error)) return;
          const write = readRejectedWrite(request);
          if (write !== undefined) this.#checkWrite(withOnlyNewerFeatures(write));
        },
      );
    });
  }

  /**
   * The minor version that the server behaves as, such as 36 for Kubernetes 1.36. It is the newer
   * of the requested release and the default one.
   */
  get newestMinor(): number {
    return Math.max(reportedRelease(this.#settings).minor, defaultMinor);
  }

  /** The oldest release with which all writes so far would work. */
  get lowestRelease(): LowestRelease {
    return findLowestRelease(this.#writes, this.#settings.gates);
  }

  /** Returns whether the release serves the manifest's kind, and reports a problem if not. */
  checkKind(manifest: KubeObject): boolean {
    if (reportedRelease(this.#settings).serves(manifest.apiVersion, manifest.kind)) return true;
    this.#checkWrite(writeOfManifest(manifest));
    return false;
  }

  /** Reports a kind that kubectl or Helm did not find, if a newer release serves it. */
  checkUnknownKind(manifest: KubeObject): void {
    this.#checkWrite(withOnlyNewerFeatures(writeOfManifest(manifest)));
  }

  /** Reports what the release would reject or drop, and keeps the write for `lowestRelease`. */
  #checkWrite(write: Write): void {
    this.#writes.push(write);
    const { kubernetesVersion, gates } = this.#settings;
    const differences =
      kubernetesVersion === undefined
        ? findDifferences(withOnlyNewerFeatures(write), defaultRelease.name, gates)
        : findDifferences(write, kubernetesVersion, gates);
    for (const { object, effect, isHarmless, message, requiredGate } of differences)
      this.#onProblem({
        severity: effect === 'rejects' ? 'error' : 'warning',
        object,
        message,
        isHarmless,
        requiredGate,
      });
  }
}
