// The Node authorizer reads only some members of a Pod. Its verdicts must be those for the whole Pod.
import {
  parseTrustedJson,
  stringifyJson,
} from '../../../../../apiserver/apimachinery/json/json.ts';
import {
  NodeGraph,
  readPodMembers,
} from '../../../../../apiserver/auth/authorization/node/node-graph.ts';
import { mirrorAnnotation } from '../../../../../apiserver/kinds/core/pod/annotations.ts';
import { visitPodReferences } from '../../../../../apiserver/kinds/core/pod/references.ts';
import { kubernetesTypes } from '../../../../../apiserver/schema/type-registry.ts';
import { Random } from '../../../../store-simulation/random.ts';
import { Filler } from '../../../../support/objects/filler.ts';
import { selectSeeds } from '../../../../support/seeds.ts';

const [seed] = selectSeeds(154);
const random = new Random(seed);
const fullPod = new Filler().fill(kubernetesTypes.get('io.k8s.api.core.v1.Pod'));

/** Returns a copy that lacks some members, and has the others in a random order. */
function thinOut(value, keptShare) {
  if (Array.isArray(value)) return value.map((item) => thinOut(item, keptShare));
  if (typeof value !== 'object' || value === null) return value;
  const members = Object.entries(value)
    .filter(() => random.chance(keptShare))
    .map(([name, member]) => ({ name, member: thinOut(member, keptShare), order: random.next() }))
    .sort((a, b) => a.order - b.order);
  return Object.fromEntries(members.map(({ name, member }) => [name, member]));
}

function generatePod(keptShare) {
  const { metadata = {}, spec = {}, status = {} } = thinOut(fullPod, keptShare);
  if (random.chance(0.2)) metadata.annotations = { [mirrorAnnotation]: random.pick(['', 'hash']) };
  if (random.chance(0.5)) {
    spec.resourceClaims = [{ name: 'gpu', resourceClaimTemplateName: 'gpu' }];
    status.resourceClaimStatuses = [{ name: 'gpu', resourceClaimName: 'generated' }];
  }
  return { kind: 'Pod', apiVersion: 'v1', metadata, spec, status };
}

function referencesOf(pod) {
  const references = [];
  visitPodReferences(pod, (plural, name) => references.push([plural, name]));
  return references;
}

it('gives the verdicts of the whole Pod, for Pods with any members of their schema', () => {
  const allowedKinds = new Set();
  let deniedCount = 0;
  for (let index = 0; index < 60; index++) {
    const json = stringifyJson(generatePod([1, 0.8, 0.5][index % 3]));
    const [whole, partial] = [parseTrustedJson(json), readPodMembers(Buffer.from(json))];
    expect(partial.kind).toBeUndefined();
    expect(referencesOf(partial)).toEqual(referencesOf(whole));

    const path = (name) => `${whole.metadata.namespace ?? ''}/${name}`;
    const requests = [['pods', 'a'], ...referencesOf(whole)];
    const [expected, actual] = [whole, partial].map((pod) => {
      const graph = new NodeGraph();
      graph.setPod(path('a'), pod);
      const node = whole.spec.nodeName ?? 'other';
      return requests.filter(([plural, name]) => graph.isRelated(node, plural, path(name)));
    });
    expect(actual).toEqual(expected);
    for (const [plural] of expected) allowedKinds.add(plural);
    deniedCount += requests.length - expected.length;
  }
  expect(allowedKinds.size).toBe(6);
  expect(deniedCount).toBeGreaterThan(0);
});
