// The rule `kubernetes-version` of `frontdesk try`. It watches the user's writes, and reports what
// the release of --kubernetes-version would reject or drop, as in `1.32 drops spec.hostUsers`.
//
// For a release older than frontdesk's default one, the server only reports that version and serves
// its kinds. It still accepts and stores what the default release would, so that one run finds all
// differences. For a newer release, the server really behaves as that release.
import { ApiError } from '../../../apiserver/apimachinery/api-error.js';
import type { KubeObject } from '../../../apiserver/apimachinery/kube-object.js';
import {
  defaultMinor,
  defaultRelease,
  minorOf,
  Release,
} from '../../../apiserver/releases/release.js';
import type { RestRequest } from '../../../apiserver/rest/rest-request.js';
import type { CheckedCluster } from '../../checked-cluster.js';
import { isUserRequest } from '../history.js';
import type { TryProblem } from '../problem.js';
import type { LowestRelease } from '../types.js';
import { findDifferences, findLowestRelease, isNewerThanDefault, type Write } from './compare.js';
import { findUses } from './find-uses.js';
import { describeWrite } from './describe-write.js';

/**
 * Returns the release that /version and discovery show, from which Helm takes `.Capabilities`. An
 * older one is "nominal": it does not change how objects are validated.
 */
export function reportedRelease(release: string | undefined): Release {
  if (release === undefined) return defaultRelease;
  const minor = minorOf(release);
  return new Release({ minor, isNominal: minor < defaultMinor });
}

function writeOf(manifest: KubeObject): Write {
  const { apiVersion, kind, metadata } = manifest;
  const object = { apiVersion, kind, namespace: metadata.namespace, name: metadata.name ?? '' };
  return { object, uses: findUses(object, manifest), isStrict: true };
}

/** An unknown field is a 400, or a 500 in a server-side apply. An invalid value is a 422. */
const isAboutContent = (error: unknown): boolean =>
  error instanceof ApiError && [400, 422, 500].includes(error.code);

/** Returns undefined if the body cannot be decoded. */
function readRejectedWrite(request: RestRequest): Write | undefined {
  try {
    return describeWrite(request);
  } catch (error) {
    if (error instanceof ApiError) return undefined;
    throw error;
  }
}

/** Keeps only the uses of features that a release after the default one treats differently. */
const onlyNewer = (write: Write | undefined): Write | undefined =>
  write && { ...write, uses: write.uses.filter(isNewerThanDefault) };

export class VersionCheck {
  readonly #release: string | undefined;
  readonly #onProblem: (problem: TryProblem) => void;
  readonly #writes: Write[] = [];

  /** Without a release, it reports only the features that are newer than the default release. */
  constructor(
    cluster: Pick<CheckedCluster, 'observeWrites'>,
    release: string | undefined,
    onProblem: (problem: TryProblem) => void,
  ) {
    this.#release = release;
    this.#onProblem = onProblem;
    cluster.observeWrites((request, reply) => {
      if (!isUserRequest({ user: request.user.name })) return;
      reply.then(
        () => {
          this.#add(describeWrite(request));
        },
        // The client reports a rejection itself, but cannot know that a newer release differs.
        (error: unknown) => {
          if (isAboutContent(error)) this.#add(onlyNewer(readRejectedWrite(request)));
        },
      );
    });
  }

  /** The release that the server behaves as. */
  get newestMinor(): number {
    return Math.max(reportedRelease(this.#release).minor, defaultMinor);
  }

  get lowestRelease(): LowestRelease {
    return findLowestRelease(this.#writes);
  }

  /** Returns false, and reports the manifest, if discovery hides its kind. */
  checkKind(manifest: KubeObject): boolean {
    if (reportedRelease(this.#release).serves(manifest.apiVersion, manifest.kind)) return true;
    this.#add(writeOf(manifest));
    return false;
  }

  /** Reports a kind that kubectl or Helm did not find, if a newer release serves it. */
  checkUnknownKind(manifest: KubeObject): void {
    this.#add(onlyNewer(writeOf(manifest)));
  }

  #add(write: Write | undefined): void {
    if (write === undefined) return;
    this.#writes.push(write);
    const checked = this.#release === undefined ? onlyNewer(write) : write;
    const differences = checked && findDifferences(checked, this.#release ?? defaultRelease.name);
    for (const { object, effect, isHarmless, message } of differences ?? [])
      this.#onProblem({
        rule: 'kubernetes-version',
        severity: effect === 'rejects' ? 'error' : 'warning',
        object,
        message,
        cause: { type: 'dropped-field', isHarmless },
      });
  }
}
