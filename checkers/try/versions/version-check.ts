// The rule `kubernetes-version`. It checks the user's writes against an older release, and does not
// emulate it: the server accepts and stores what the default release would.
import type { KubeObject } from '../../../apiserver/apimachinery/kube-object.js';
import {
  defaultMinor,
  defaultRelease,
  minorOf,
  Release,
} from '../../../apiserver/releases/release.js';
import type { CheckedCluster } from '../../checked-cluster.js';
import { isUserRequest } from '../history.js';
import type { TryProblem } from '../problem.js';
import type { LowestRelease } from '../types.js';
import { findDifferences, findLowestRelease, type Write } from './compare.js';
import { findUses } from './find-uses.js';
import { readWrite } from './read-write.js';

/** Helm takes `.Capabilities` from /version and discovery, and compares `kubeVersion` with them. */
export function reportedRelease(release: string | undefined): Release {
  if (release === undefined) return defaultRelease;
  const minor = minorOf(release);
  return new Release({ minor, isNominal: minor < defaultMinor });
}

export class VersionCheck {
  readonly #release: string | undefined;
  readonly #onProblem: (problem: TryProblem) => void;
  readonly #writes: Write[] = [];

  /** Without a release, it reports no problems and only finds the lowest one. */
  constructor(
    cluster: Pick<CheckedCluster, 'observeWrites'>,
    release: string | undefined,
    onProblem: (problem: TryProblem) => void,
  ) {
    this.#release = release;
    this.#onProblem = onProblem;
    cluster.observeWrites((request, reply) => {
      if (!isUserRequest({ user: request.user.name })) return;
      // The client reports a write that the server rejects too.
      reply.then(
        () => {
          this.#add(readWrite(request));
        },
        () => undefined,
      );
    });
  }

  get lowestRelease(): LowestRelease {
    return findLowestRelease(this.#writes);
  }

  /** Returns false, and reports the manifest, if discovery hides its kind. */
  checkKind(manifest: KubeObject): boolean {
    const { apiVersion, kind, metadata } = manifest;
    if (this.#release === undefined || reportedRelease(this.#release).serves(apiVersion, kind))
      return true;
    const object = { apiVersion, kind, namespace: metadata.namespace, name: metadata.name ?? '' };
    this.#add({ object, uses: findUses(object, manifest), isStrict: true });
    return false;
  }

  #add(write: Write | undefined): void {
    if (write === undefined) return;
    this.#writes.push(write);
    if (this.#release === undefined) return;
    for (const { object, effect, isHarmless, message } of findDifferences(write, this.#release))
      this.#onProblem({
        rule: 'kubernetes-version',
        severity: effect === 'rejects' ? 'error' : 'warning',
        object,
        message,
        cause: { type: 'dropped-field', isHarmless },
      });
  }
}
