// Compares the deliveries of two versions, and reports each change that the upgrade has not checked.
// A delivery that the change does not touch gets no finding here, even if it was not rendered.
import { getObject } from '../../../../apiserver/apimachinery/field-accessors.ts';
import { equalJson } from '../../../../apiserver/apimachinery/json/json.ts';
import { hideUrlSecrets } from '../../../../runtime/text/sanitize.ts';
import { hasHiddenValue } from '../../../repository/model/hidden-values.ts';
import { upgradeNotCheckedRule } from '../../rules/later-phases/upgrade-not-checked.ts';
import { problemOf, type RuleProblem } from '../../rules/rule.ts';
import { splitComplaints } from '../../rules/shared/complaints.ts';
import { describeAbsence } from '../../../repository/flux/flux-variables.ts';
import type { Delivery } from '../../../repository/model/delivery.ts';
import { Suspended, type NotRendered } from '../../../repository/model/not-rendered.ts';
import type { Reconciled } from './reconcile/reconciliation.ts';

/** The deliveries of one version, and what has become of them. */
export interface DeliveredVersion {
  readonly byKey: ReadonlyMap<string, Delivery>;
  readonly reconciled: Reconciled;
}

export const hasSameDigest = (
  { key, digest }: Delivery,
  other: DeliveredVersion | undefined,
): boolean => digest !== undefined && digest === other?.byKey.get(key)?.digest;

/** @param accountsForFiles Whether a change to an unknown input gets a finding for its file. */
export function isUntouched(
  delivery: Delivery,
  old: DeliveredVersion | undefined,
  accountsForFiles: boolean,
): boolean {
  const earlier = old?.byKey.get(delivery.key);
  if (!accountsForFiles || earlier === undefined || delivery.digest !== undefined)
    return hasSameDigest(delivery, old);
  return earlier.locations.length === delivery.locations.length && !isTouched(delivery, earlier);
}

/** @param isFailureTolerated Whether no error fails the run for what is still held back. */
export function listUncheckedChanges(
  version: DeliveredVersion,
  old: DeliveredVersion,
  isFailureTolerated: boolean,
): RuleProblem[] {
  const explain = (delivery: Delivery): string | undefined => {
    const earlier = old.byKey.get(delivery.key);
    const omitted = explainOmission(delivery, earlier) ?? explainRemoteChange(delivery, earlier);
    if (omitted !== undefined) return omitted;
    if (delivery.locations.length === 0 || hasSameDigest(delivery, old)) return undefined;
    const state = version.reconciled.stateOf(delivery);
    if (isFailureTolerated && state.type === 'held-back')
      return `it was not applied, because ${state.reason}`;
    return (
      explainHiddenValue('new', delivery, version, earlier) ??
      (earlier &&
        (explainHiddenValue('old', earlier, old, delivery) ?? explainOldFailure(earlier, old)))
    );
  };
  const removed = [...old.byKey.values()].filter((it) => isRemoved(it, version));
  return [
    ...[...version.byKey.values()].map((it) => ({ object: it.object, message: explain(it) })),
    ...removed.map((it) => ({
      object: it.object,
      message:
        explainOldOmission(it) ??
        explainHiddenValue('old', it, old, undefined) ??
        explainRemoteChange(undefined, it),
    })),
  ].flatMap(({ object, message }) =>
    message === undefined ? [] : problemOf(upgradeNotCheckedRule, { object, message }),
  );
}

/** Below a delivery that is no longer rendered, it is not known which objects remain. */
function isRemoved({ key, parent }: Delivery, version: DeliveredVersion): boolean {
  if (version.byKey.has(key)) return false;
  if (parent === undefined) return true;
  const current = version.byKey.get(parent.key);
  if (current === undefined) return isRemoved(parent, version);
  return current.errors.length === 0 && (current.omissions ?? []).length === 0;
}

/** Explains why one of the two versions was not rendered, if the change touches the delivery. */
function explainOmission(delivery: Delivery, earlier: Delivery | undefined): string | undefined {
  const { omissions = [] } = delivery;
  if (omissions.length === 0) return earlier && explainOldOmission(earlier);
  const hasOldOmissions = (earlier?.omissions ?? []).length > 0;
  // These have a finding of their own, unless it quotes a substitute or is in the old version too.
  const isReported = ({ needsDownload, mistake, message }: NotRendered): boolean =>
    !hasHiddenValue(message) && (needsDownload || (mistake !== undefined && !hasOldOmissions));
  const omission = omissions.find((it) => !isReported(it));
  if (omission === undefined) return undefined;
  // Flux applies nothing of a delivery that the change merely suspends.
  const isLost =
    delivery.locations.length < (earlier?.locations.length ?? 0) &&
    !(omission instanceof Suspended);
  if (earlier !== undefined && !isLost && !isTouched(delivery, earlier)) return undefined;
  return `its new version was not rendered, because ${reasonOf(omission, delivery)}`;
}

/** Explains a change to the remote parts of a delivery that was rendered without them. */
function explainRemoteChange(
  delivery: Delivery | undefined,
  earlier: Delivery | undefined,
): string | undefined {
  // A build that has failed has an error of its own.
  if (delivery !== undefined && delivery.errors.length > 0) return undefined;
  const [before = [], after = []] = [earlier?.remoteBases?.urls, delivery?.remoteBases?.urls];
  const url = [...after, ...before].find((it) => before.includes(it) !== after.includes(it));
  if (url !== undefined) return `its resource ${hideUrlSecrets(url)} has changed, and is remote`;
  if (delivery === undefined || earlier === undefined) return undefined;
  if (delivery.remoteBases?.editsDigest !== earlier.remoteBases?.editsDigest)
    return 'a changed patch or image may apply to its remote resources, which were not rendered';
  const hasNewInputs = delivery.remoteBases?.inputsDigest !== earlier.remoteBases?.inputsDigest;
  if (hasNewInputs && equalJson([...delivery.objects], [...earlier.objects]))
    return 'its change affects no local object, and its remote resources were not rendered';
  const [oldRevision, revision] = [earlier, delivery].map((it) => it.locations[0]?.revision);
  if (oldRevision === undefined || revision === undefined || oldRevision === revision)
    return undefined;
  // One warning for the topmost delivery of a source is enough.
  const parentRevisions = [earlier, delivery].map(
    ({ parent }) => parent?.locations[0]?.revision ?? '',
  );
  if (equalJson(parentRevisions, [oldRevision, revision])) return undefined;
  return 'the URL or the ref of its source has changed, but only local files were read';
}

function isTouched(delivery: Delivery, earlier: Delivery): boolean {
  const specOf = ({ manifest }: Delivery) => ({
    ...getObject(manifest, 'spec'),
    suspend: false,
  });
  if (!equalJson(specOf(delivery), specOf(earlier))) return true;
  if (delivery.omittedCharts?.length !== earlier.omittedCharts?.length) return true;
  const [before, after] = [earlier.omittedInputs, delivery.omittedInputs];
  return before !== undefined && after !== undefined && before !== after;
}

function explainOldOmission(earlier: Delivery): string | undefined {
  const [omission] = earlier.omissions ?? [];
  return omission && `its old version was not rendered, because ${reasonOf(omission, earlier)}`;
}

/** A finding that quotes a substitute would become a note. */
const reasonOf = ({ message }: NotRendered, delivery: Delivery): string =>
  hasHiddenValue(message) ? describeHiddenValue(delivery) : message;

function describeHiddenValue(delivery: Delivery): string {
  const [source] = [delivery, delivery.parent].flatMap((it) => it?.variables?.absentSources ?? []);
  return source === undefined
    ? 'it needs a value that SOPS has encrypted'
    : describeAbsence(source);
}

/**
 * Explains that a release or an object was not applied, because a substitute is invalid.
 * @param other The delivery in the other version. An object that is the same there does not count.
 */
function explainHiddenValue(
  which: 'old' | 'new',
  delivery: Delivery,
  { reconciled }: DeliveredVersion,
  other: Delivery | undefined,
): string | undefined {
  const result = reconciled.attempts.get(delivery);
  const reason = `was not applied, because ${describeHiddenValue(delivery)}`;
  if (result?.type === 'hidden') return `its ${which} version ${reason}`;
  const changed = result?.unapplied?.find(
    (object) => other?.manifests.some((it) => equalJson(it.object, object)) !== true,
  );
  if (changed === undefined) return undefined;
  const { name = '' } = changed.metadata;
  const label = hasHiddenValue(name) ? `a ${changed.kind}` : `${changed.kind} ${name}`;
  return `the ${which} version of ${label} ${reason}`;
}

function explainOldFailure(earlier: Delivery, old: DeliveredVersion): string | undefined {
  const state = old.reconciled.stateOf(earlier);
  if (state.type === 'held-back') return `its old version was not applied, because ${state.reason}`;
  if (state.type !== 'failed') return undefined;
  // Beside a rejected object, the others of a Kustomization have been applied.
  const error = state.errors.find(({ type }) => type !== 'object');
  if (error === undefined) return undefined;
  // Helm lists the values that violate a schema below headings, which do not give the cause.
  const [cause = ''] = splitComplaints(error.message);
  return `its old version cannot be installed: ${cause.replace(/^- /, '').replace(/\n\s*/g, ' ')}`;
}
