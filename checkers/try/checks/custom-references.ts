// Finds wrong references in the custom resources of Prometheus Operator, KEDA, the Vertical Pod
// Autoscaler, cert-manager and Gateway API. The paths follow their API references.
import {
  getBool,
  getObject,
  getObjects,
  getString,
  getStringMap,
  getStrings,
} from '../../../apiserver/apimachinery/field-accessors.js';
import {
  isJsonObject,
  parseApiVersion,
  type JsonObject,
} from '../../../apiserver/apimachinery/kube-object.js';
import { labelSelectorFrom } from '../../../apiserver/apimachinery/selectors/label-selector.js';
import type { AnyObject } from '../history.js';
import type { TryProblem } from '../problem.js';
import { checkReference } from './references.js';
import { labelOf, type Subject } from './subject.js';
import { closestByLabels, describeMiss, findNameToSuggest, suggest } from './suggest.js';
import { unknownValue } from './typos.js';

interface Row {
  /** The path from `spec` to the reference, through any lists. */
  readonly path: string;
  /** The kind and the group of the target, unless the reference names them. */
  readonly kind: string;
  readonly group?: string;
  /** Whether the target usually belongs to the cluster, and is shared by many installations. */
  readonly isShared?: boolean;
  /** If set, `spec.selector` selects the targets, and the path leads to their port names. */
  readonly selects?: boolean;
}

const gateways = 'gateway.networking.k8s.io';
const route: Row[] = [{ path: 'parentRefs', kind: 'Gateway', group: gateways, isShared: true }];
const triggers: Row = {
  path: 'triggers.authenticationRef',
  kind: 'TriggerAuthentication',
  group: 'keda.sh',
};
const secretAt = (...paths: string[]): Row[] => paths.map((path) => ({ path, kind: 'Secret' }));
const monitor = (kind: string, path: string): Row[] => [
  { path, kind, selects: true },
  ...secretAt(
    `${path}.basicAuth.username`,
    `${path}.basicAuth.password`,
    `${path}.authorization.credentials`,
  ),
];

const rowsByType: Readonly<Record<string, readonly Row[]>> = {
  'ServiceMonitor.monitoring.coreos.com': monitor('Service', 'endpoints'),
  'PodMonitor.monitoring.coreos.com': monitor('Pod', 'podMetricsEndpoints'),
  'ScaledObject.keda.sh': [{ path: 'scaleTargetRef', kind: 'Deployment' }, triggers],
  'ScaledJob.keda.sh': [triggers],
  'TriggerAuthentication.keda.sh': secretAt('secretTargetRef'),
  'VerticalPodAutoscaler.autoscaling.k8s.io': [{ path: 'targetRef', kind: 'Deployment' }],
  'Certificate.cert-manager.io': [
    { path: 'issuerRef', kind: 'Issuer', group: 'cert-manager.io', isShared: true },
  ],
  'Issuer.cert-manager.io': secretAt('ca'),
  [`Gateway.${gateways}`]: secretAt('listeners.tls.certificateRefs'),
  [`GRPCRoute.${gateways}`]: route,
  [`HTTPRoute.${gateways}`]: route,
};

const objectsAt = (object: JsonObject, path: string): JsonObject[] =>
  `spec.${path}`
    .split('.')
    .reduce(
      (parents, key) => parents.flatMap((it) => [it[key]].flat().filter(isJsonObject)),
      [object],
    );

export function* checkCustomReferences(subject: Subject): Iterable<TryProblem> {
  for (const row of rowsByType[subject.entry.type] ?? []) {
    const references = objectsAt(subject.object, row.path);
    const problems =
      row.selects === true
        ? checkMonitor(subject, row, references)
        : references.flatMap((reference) => [...checkTarget(subject, row, reference)]);
    for (const problem of problems) yield { ...problem, rule: 'custom-reference' };
  }
}

function* checkTarget(
  subject: Subject,
  row: Row,
  reference: JsonObject,
): Iterable<Omit<TryProblem, 'rule'>> {
  const field = (key: string): string | undefined => getString(reference, key) || undefined;
  const [kind = row.kind, name = field('secretName')] = [field('kind'), field('name')];
  if (name === undefined || getBool(reference, 'optional')) return;
  const isClusterScoped = kind.startsWith('Cluster') && kind !== 'Cluster';
  const namespace = isClusterScoped ? undefined : (field('namespace') ?? subject.namespace);
  if (kind === 'Secret') {
    const keys = [field('key') ?? []].flat();
    yield* checkReference(subject, { kind, name, namespace, keys, from: row.path });
    return;
  }
  const apiVersion = field('apiVersion');
  const stated = apiVersion === undefined ? reference['group'] : parseApiVersion(apiVersion).group;
  const group =
    typeof stated === 'string' && (stated !== '' || kind !== row.kind) ? stated : (row.group ?? '');
  const type = group.includes('.') && kind !== 'Service' ? `${kind}.${group}` : kind;
  const target = { kind, namespace, name };
  const found = subject.find(type, namespace, name);
  if (found !== undefined) {
    const section = field('sectionName');
    const listeners = getObjects(found, 'spec', 'listeners').map((it) => getString(it, 'name'));
    if (section === undefined || kind !== 'Gateway' || listeners.includes(section)) return;
    const message = `Gateway "${name}" has no listener "${section}" (${row.path})`;
    yield { target, message, advice: suggest(section, listeners, 'it has') };
    return;
  }
  const names = subject.list(type, namespace).map(({ metadata }) => metadata.name);
  const message = `${kind} "${name}" not found (${row.path})`;
  const otherScope = isClusterScoped ? type.replace('Cluster', '') : `Cluster${type}`;
  const namesake = subject.find(otherScope, undefined, name);
  // A project that has objects of the kind in its own namespace means one of those.
  const isShared = isClusterScoped || (row.isShared === true && names.length === 0);
  if (namesake !== undefined) yield { target, message, advice: `; there is ${labelOf(namesake)}` };
  else if (isShared) yield { target, message, ...unknownValue(findNameToSuggest(name, names)) };
  else {
    const cause = { type: 'missing-object', subject, target } as const;
    yield { target, message, advice: suggest(name, names, 'there are'), cause };
  }
}

function* checkMonitor(
  subject: Subject,
  { kind, path }: Row,
  endpoints: readonly JsonObject[],
): Iterable<Omit<TryProblem, 'rule'>> {
  const { object, history } = subject;
  const selector = getObject(object, 'spec', 'selector');
  if (selector === undefined) return;
  const matcher = labelSelectorFrom(selector);
  const named = getStrings(object, 'spec', 'namespaceSelector', 'matchNames');
  const namespaces = named.length > 0 ? named : [subject.namespace ?? ''];
  const isAnywhere = getBool(object, 'spec', 'namespaceSelector', 'any');
  const all: AnyObject[] = kind === 'Pod' ? subject.pods(undefined) : subject.list(kind);
  const candidates = all.filter(
    ({ metadata }) => isAnywhere || namespaces.includes(metadata.namespace ?? ''),
  );
  const selected = candidates.filter(({ metadata }) => matcher.matches(metadata.labels));
  if (selected.length === 0) {
    const wanted = getStringMap(selector, 'matchLabels');
    const own = candidates.filter(({ metadata }) => history.rootOf(history.get(metadata.uid)));
    const closest = closestByLabels(wanted, own);
    const elsewhere = all.find(({ metadata }) => matcher.matches(metadata.labels));
    const owner = history.rootOf(history.get(closest?.object.metadata.uid))?.object;
    let advice =
      owner && closest?.distance ? `; ${labelOf(owner)} has ${describeMiss(closest)}` : '';
    if (elsewhere) advice = `; it matches one in namespace ${elsewhere.metadata.namespace ?? ''}`;
    const isTypo = elsewhere !== undefined || (closest?.isTypo === true && closest.distance > 0);
    // A monitor that looks beyond its own namespace, or comes without a target, is for other software.
    const isPeer = isAnywhere || !namespaces.includes(subject.namespace ?? '') || own.length === 0;
    const cause = { type: 'no-matching-pod', subject, wanted, isTypo, isPeer } as const;
    yield { message: `selector ${matcher.text} matches no ${kind}`, advice, cause };
    return;
  }
  const ports = selected
    .flatMap((it) =>
      kind === 'Pod'
        ? [...objectsAt(it, 'containers.ports'), ...objectsAt(it, 'initContainers.ports')]
        : getObjects(it, 'spec', 'ports'),
    )
    .flatMap((port) => getString(port, 'name') || []);
  for (const port of endpoints.map((it) => getString(it, 'port'))) {
    if (port === '' || ports.includes(port)) continue;
    const message = `the selected ${kind}s have no port named "${port}" (${path})`;
    yield { message, advice: suggest(port, ports, 'they have') };
  }
}
