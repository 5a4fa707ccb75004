// Checks that a ServiceMonitor or a PodMonitor of the Prometheus Operator selects something, and
// that the ports it names exist.
// https://prometheus-operator.dev/docs/platform/troubleshooting/#troubleshooting-servicemonitor-changes
import {
  getBool,
  getObject,
  getOptionalString,
  getString,
  getStringMap,
  getStrings,
} from '../../../../apiserver/apimachinery/field-accessors.ts';
import type { JsonObject } from '../../../../apiserver/apimachinery/kube-object.ts';
import { labelSelectorFrom } from '../../../../apiserver/apimachinery/selectors/label-selector.ts';
import { objectsInSpec, type CustomReference } from '../../../live/known-projects.ts';
import type { AnyObject } from '../../snapshot/snapshot.ts';
import type { Subject } from '../../snapshot/subject.ts';
import type { Problem } from '../rule.ts';
import type { AbsenceFacts, Diagnosis } from './absence.ts';
import { findNearMiss } from './labels.ts';
import { describeOwnerOf } from './pod-selectors.ts';
import { suggest } from '../../../suggest-name.ts';

/** Returns the namespaces in which the monitor looks. The default is its own. */
function namespacesOf(monitor: AnyObject): 'any' | readonly string[] {
  if (getBool(monitor, 'spec', 'namespaceSelector', 'any')) return 'any';
  const names = getStrings(monitor, 'spec', 'namespaceSelector', 'matchNames');
  return names.length > 0 ? names : [monitor.metadata.namespace ?? ''];
}

/** Whether the target is in a namespace in which the monitor looks. */
export function isInScope(monitor: AnyObject, target: AnyObject): boolean {
  const namespaces = namespacesOf(monitor);
  return namespaces === 'any' || namespaces.includes(target.metadata.namespace ?? '');
}

function portNamesOf(target: AnyObject): string[] {
  const paths = target.kind === 'Pod' ? ['containers.ports', 'initContainers.ports'] : ['ports'];
  return paths
    .flatMap((path) => objectsInSpec(target, path))
    .flatMap((port) => getOptionalString(port, 'name') ?? []);
}

/**
 * `kind` is what the monitor selects, Service or Pod. `path` is the field of its spec that holds
 * the `endpoints`, such as `podMetricsEndpoints`.
 */
export function* checkMonitor(
  subject: Subject,
  { kind, path }: CustomReference,
  endpoints: readonly JsonObject[],
): Iterable<Problem<AbsenceFacts>> {
  const selector = getObject(subject.object, 'spec', 'selector');
  // The monitor's CRD requires a selector.
  if (selector === undefined) return;
  const matcher = labelSelectorFrom(selector);
  const inAnyNamespace: AnyObject[] =
    kind === 'Pod' ? subject.podsInAllNamespaces() : subject.list(kind);
  const inScope = inAnyNamespace.filter((target) => isInScope(subject.object, target));
  const selected = inScope.filter(({ metadata }) => matcher.matches(metadata.labels));
  if (selected.length === 0) {
    const elsewhere = inAnyNamespace.find(({ metadata }) => matcher.matches(metadata.labels));
    const message = `selector ${matcher.text} matches no ${kind}`;
    yield { message, evidence: matcher.text, ...diagnoseNoMatch(subject, inScope, elsewhere) };
    return;
  }
  const portNames = selected.flatMap(portNamesOf);
  for (const port of endpoints.map((endpoint) => getString(endpoint, 'port'))) {
    if (port === '' || portNames.includes(port)) continue;
    const message = `the selected ${kind}s have no port named "${port}" (${path})`;
    yield { message, advice: suggest(port, portNames, 'they have') };
  }
}

/**
 * @param elsewhere An object that the selector matches in a namespace where the monitor does not
 * look.
 */
function diagnoseNoMatch(
  subject: Subject,
  inScope: readonly AnyObject[],
  elsewhere: AnyObject | undefined,
): Diagnosis {
  const { snapshot, object, namespace = '' } = subject;
  const wanted = getStringMap(object, 'spec', 'selector', 'matchLabels');
  // The near miss is the target whose labels are closest to the selector. Only those that the user
  // has installed are candidates, and not the cluster's own.
  const installedTargets = inScope.filter((target) => snapshot.ownerOf(target) !== undefined);
  const nearMiss = findNearMiss(wanted, installedTargets);
  const isTypo = elsewhere !== undefined || nearMiss?.isTypo === true;
  const namespaces = namespacesOf(object);
  // The monitor may be meant for software that is installed separately (a "peer") if it looks in
  // other namespaces, or if the user has installed nothing that it could select.
  const isForOtherSoftware =
    namespaces === 'any' || !namespaces.includes(namespace) || installedTargets.length === 0;
  return {
    advice:
      elsewhere === undefined
        ? describeOwnerOf(nearMiss, snapshot)
        : `; it matches one in namespace ${elsewhere.metadata.namespace ?? ''}`,
    // This type of absence also serves for a selector of Services.
    absence: { type: 'no-matching-pod', subject, wanted, isTypo, isPeer: isForOtherSoftware },
  };
}
