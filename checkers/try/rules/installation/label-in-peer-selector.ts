// With `commonLabels` or `includeSelectors`, kustomize adds the project's labels to each selector
// that it knows, even to one for the Pods of another namespace. Those Pods lack the labels, so a
// NetworkPolicy then no longer allows their traffic, and a Service for system Pods has no endpoints.
// https://kubectl.docs.kubernetes.io/references/kustomize/kustomization/labels/
import {
  getBool,
  getObject,
  getObjects,
  getString,
  getStringMap,
} from '../../../../apiserver/apimachinery/field-accessors.ts';
import type { JsonObject } from '../../../../apiserver/apimachinery/kube-object.ts';
import { labelSelectorFrom } from '../../../../apiserver/apimachinery/selectors/label-selector.ts';
import { nameOf } from '../../snapshot/snapshot.ts';
import { Subject } from '../../snapshot/subject.ts';
import type { KustomizationFile, Moments } from '../moments.ts';
import type { Problem, Rule } from '../rule.ts';
import { formatLabels, type Labels } from '../shared/labels.ts';
import { peersOf, selectPods } from '../shared/pod-selectors.ts';

export const labelInPeerSelectorRule: Rule = {
  name: 'label-in-peer-selector',
  severity: 'warning',
  summary: "Kustomize has added the project's label to a selector of another namespace's Pods.",
  example:
    '`commonLabels` also changes the `podSelector` with which a NetworkPolicy allows a gateway.',
  fix: 'Use `includeTemplates`, or write that selector with `matchExpressions`.',
  checks: {
    *kustomization(input) {
      yield* checkPeerSelectors(input);
      yield* checkSystemServices(input);
    },
  },
};

/** Returns the labels that a kustomization adds to selectors. */
const selectorLabelsOf = ({ content }: KustomizationFile): [string, string][] => [
  ...Object.entries(getStringMap(content, 'commonLabels')),
  ...getObjects(content, 'labels')
    .filter((it) => getBool(it, 'includeSelectors'))
    .flatMap((it) => Object.entries(getStringMap(it, 'pairs'))),
];

const peerLabelsOf = (peer: JsonObject | undefined): Labels =>
  getStringMap(peer, 'podSelector', 'matchLabels');

const isPolicy = (object: JsonObject): boolean =>
  object['apiVersion'] === 'networking.k8s.io/v1' && object['kind'] === 'NetworkPolicy';

function* checkPeerSelectors({
  files,
  rendered,
  snapshot,
}: Moments['kustomization']): Iterable<Problem> {
  const commonLabels = files.flatMap(selectorLabelsOf);
  const originals = files.flatMap(({ resources }) => resources).filter(isPolicy);
  for (const policy of rendered.filter(isPolicy)) {
    const { name = '', namespace } = policy.metadata;
    const entry = snapshot.latest('NetworkPolicy', namespace, name);
    if (entry === undefined) continue;
    const subject = new Subject(snapshot, entry);
    // An overlay may have added a prefix or a suffix to the name.
    const originalPeers = originals
      .filter((it) => name.includes(getString(it, 'metadata', 'name')))
      .map(peersOf);
    for (const [index, peer] of peersOf(policy).entries()) {
      if (peer['namespaceSelector'] === undefined || selectsKnownPods(peer, subject)) continue;
      const added = commonLabels.filter(
        ([key, value]) =>
          peerLabelsOf(peer)[key] === value &&
          originalPeers.every((peers) => peerLabelsOf(peers[index])[key] !== value),
      );
      if (added.length === 0) continue;
      const selector = labelSelectorFrom(getObject(peer, 'podSelector')).text;
      yield {
        object: nameOf(entry),
        message: `kustomize has added ${formatLabels(Object.fromEntries(added))} to a selector of Pods in other namespaces, which is now ${selector}`,
        advice:
          '; they are allowed only if they have that label too: use includeTemplates, or write the selector with matchExpressions',
      };
    }
  }
}

/** A project may have a Service in `kube-system` for the cluster's own Pods, to scrape their metrics. */
function* checkSystemServices({
  files,
  rendered,
  snapshot,
}: Moments['kustomization']): Iterable<Problem> {
  const commonLabels = files.flatMap(selectorLabelsOf);
  for (const service of rendered) {
    const { name = '', namespace } = service.metadata;
    if (service['kind'] !== 'Service' || namespace !== 'kube-system') continue;
    const entry = snapshot.latest('Service', namespace, name);
    if (entry === undefined) continue;
    const [selection] = selectPods(new Subject(snapshot, entry));
    const selector = getStringMap(service, 'spec', 'selector');
    const added = commonLabels.filter(([key, value]) => selector[key] === value);
    if (selection?.selected.length !== 0 || added.length === 0) continue;
    yield {
      object: nameOf(entry),
      message: `kustomize has added ${formatLabels(Object.fromEntries(added))} to a selector of system Pods, which is now ${selection.text}`,
      advice: '; they lack that label, so the Service has no endpoints: use includeTemplates',
    };
  }
}

/** Whether the peer matches Pods of the project, or of `-f`, which then have the added label. */
function selectsKnownPods(peer: JsonObject, subject: Subject): boolean {
  const namespaceSelector = labelSelectorFrom(getObject(peer, 'namespaceSelector'));
  const podSelector = labelSelectorFrom(getObject(peer, 'podSelector'));
  return subject
    .list('Namespace')
    .filter(({ metadata }) => namespaceSelector.matches(metadata.labels))
    .flatMap(({ metadata }) => subject.pods(metadata.name))
    .some(({ metadata }) => podSelector.matches(metadata.labels));
}
