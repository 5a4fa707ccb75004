// Finds the claims of a StatefulSet that the controller's cleanup has missed. Kubernetes keeps such
// claims by default, and so do many controllers. A remaining claim therefore counts only if the
// controller has answered a deletion by deleting a comparable claim.
import { isDeepStrictEqual } from 'node:util';
import { getObjects, getString } from '../../../apiserver/apimachinery/field-accessors.ts';
import type { RequestRecord } from '../../../apiserver/apimachinery/test-control-types.ts';
import { isKind } from '../../group-kind.ts';
import type { ObjectHistory, Snapshot } from '../model/snapshot.ts';
import { isLive, listLive, literalKeyOf } from './sign.ts';

export interface LeakedClaim {
  readonly claim: ObjectHistory;
  /** A claim of the same template, which the controller has deleted. */
  readonly sibling: ObjectHistory;
}

const claimKind = { group: '', kind: 'PersistentVolumeClaim' };

/**
 * @param requests The controller's requests in the steps that delete objects. A controller that
 *   deletes claims when it scales down may still keep the last ones on purpose.
 */
export function findLeakedClaims(
  snapshot: Snapshot,
  requests: readonly RequestRecord[],
): LeakedClaim[] {
  const isCleanedUp = (claim: ObjectHistory): boolean =>
    !isLive(claim) && requests.some((request) => isDeletionOf(claim, request));
  return listClaimsByTemplate(snapshot).flatMap((claims) =>
    claims.filter(isLive).flatMap((claim) => {
      const sibling = claims.find(
        (other) => isCleanedUp(other) && !mayBeKeptOnPurpose(claim, other),
      );
      return sibling === undefined ? [] : [{ claim, sibling }];
    }),
  );
}

const isDeletionOf = ({ latest: { metadata } }: ObjectHistory, request: RequestRecord): boolean =>
  isKind(request, claimKind) &&
  request.namespace === metadata.namespace &&
  (request.verb === 'deletecollection' ||
    (request.verb === 'delete' && request.name === metadata.name));

/** A controller may keep the data of the first replicas, or a claim that has been marked. */
const mayBeKeptOnPurpose = (claim: ObjectHistory, deleted: ObjectHistory): boolean =>
  ordinalOf(claim) <= ordinalOf(deleted) ||
  (claim.isTouched && !isDeepStrictEqual(marksOf(claim), marksOf(deleted)));

const ordinalOf = ({ latest }: ObjectHistory): number =>
  Number(latest.metadata.name?.split('-').at(-1));

/** Leaves out what Kubernetes records about the volume, such as its Node. */
const marksOf = ({ latest: { metadata } }: ObjectHistory): Map<string, unknown> =>
  new Map(
    Object.entries({ ...metadata.labels, ...metadata.annotations }).filter(
      ([key]) => !key.startsWith('volume.kubernetes.io/'),
    ),
  );

/** Returns a list for each template of each deleted StatefulSet. A claim is named `TEMPLATE-SET-ORDINAL`. */
function listClaimsByTemplate(snapshot: Snapshot): ObjectHistory[][] {
  const claims = snapshot.histories.filter((it) => isKind(it, claimKind));
  const liveKeys = listLive(snapshot, 'StatefulSet', 'apps').map(literalKeyOf);
  return snapshot.histories
    .filter(
      (it) =>
        isKind(it, { group: 'apps', kind: 'StatefulSet' }) && !liveKeys.includes(literalKeyOf(it)),
    )
    .flatMap(({ latest: set }) =>
      getObjects(set, 'spec', 'volumeClaimTemplates').map((template) => {
        const prefix = `${getString(template, 'metadata', 'name')}-${set.metadata.name ?? ''}-`;
        return claims.filter(
          ({ latest: { metadata } }) =>
            metadata.namespace === set.metadata.namespace &&
            metadata.name?.replace(/\d+$/, '') === prefix,
        );
      }),
    );
}
