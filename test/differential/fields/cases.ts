// Draws the cases. A case is `{ part, base, verb, subresource, changes }`, and each of its changes
// gives a value to the field at the end of some steps.
import { seededRandom } from '../../store/consensus/raft/simulation.ts';
import { nextSteps, walk } from './schema.ts';
import { minimalValue, removeField, valuesFor } from './values.ts';

const patchVerbs = ['json', 'merge', 'strategic'];
const applyVerbs = ['apply', 'apply-as-other', 'apply-with-force'];
/** Each Pod subresource is tried with its own fields, and with those near the top. */
const podSubresourceFields = {
  resize: /^spec\.((initC|c)ontainers\.0\.(resources|resizePolicy|name|image$)|resources)/,
  ephemeralcontainers: /^spec\.ephemeralContainers/,
};

export const isCoreKind = (kind) => ['Pod', 'Service', 'ConfigMap'].includes(kind);
export const pathOf = (steps) => steps.map(({ key }) => key).join('.');
const isTypeField = (steps) => ['apiVersion', 'kind'].includes(steps[0].key);
const valueAt = (object, steps) => steps.reduce((value, { key }) => value?.[key], object);
const pick = (items, random) => items[Math.floor(random() * items.length)];

export function describeCase({ base, verb, subresource, changes }) {
  const describe = ({ steps, value }) => `${pathOf(steps)}=${JSON.stringify(value).slice(0, 70)}`;
  return [base.label, verb, subresource, ...changes.map(describe)].filter(Boolean).join(' ');
}

/**
 * Builds one case from its request, such as `Pod merge resize`, and its values by path. Returns
 * undefined if the server does not have the kind or one of the fields.
 */
export function namedCase(bases, request, values) {
  const [label, verb, subresource] = request.split(' ');
  const base = bases.find((candidate) => candidate.label === label);
  if (!base) return undefined;
  const fields = [...walk(subresource === 'scale' ? base.scaleSchema : base.schema)];
  const changes = Object.entries(values).map(([path, value]) => ({
    steps: fields.find((steps) => pathOf(steps) === path),
    value,
  }));
  return changes.every(({ steps }) => steps) ? { base, verb, subresource, changes } : undefined;
}

function valuesOf({ schema, field, key }) {
  const values = [...valuesFor(schema, field), null, ...(key === 0 ? [] : [removeField])];
  return [...new Map(values.map((value) => [JSON.stringify(value), value])).values()];
}

/** Yields each request that can change a field. Fields that it ignores are tried near the top. */
function* objectSites(base) {
  for (const steps of walk(base.schema)) {
    if (isTypeField(steps) || (base.isFull && valueAt(base.object, steps) === undefined)) continue;
    const isStatus = steps[0].key === 'status';
    const isNearTop = steps.length <= 2;
    if (!isStatus || isNearTop) yield { base, steps, verb: 'create' };
    if (!base.isUpdatable) continue;
    if (!isStatus || isNearTop) yield { base, steps, verb: 'update' };
    if (base.subresources.includes('status') && (isStatus || isNearTop))
      yield { base, steps, verb: 'update', subresource: 'status' };
  }
}

function* subresourceSites(base) {
  for (const verb of ['update', ...patchVerbs]) {
    for (const steps of walk(base.scaleSchema ?? {}))
      yield { base, steps, verb, subresource: 'scale' };
    for (const subresource of base.subresources.filter((name) => name in podSubresourceFields))
      for (const steps of walk(base.schema))
        if (steps.length === 2 || podSubresourceFields[subresource].test(pathOf(steps)))
          yield { base, steps, verb, subresource };
  }
}

/**
 * Draws `count` cases without repeats. A field that occurs in many places, as those of a Pod
 * template do, shares its weight among them, so that it does not crowd out the others.
 */
function draw(sites, count, random) {
  const groupOf = ({ base, steps, verb, subresource }) =>
    `${isCoreKind(base.kind)} ${verb} ${subresource} ${steps.at(-1).id}`;
  const groups = new Map();
  for (const site of sites) {
    const group = groups.get(groupOf(site)) ?? [];
    group.push(site);
    groups.set(groupOf(site), group);
  }
  const ranked = [];
  for (const group of groups.values())
    for (const site of group) {
      const { base, steps, verb, subresource } = site;
      // Nearly every deep update of a Pod gets the same response.
      const isImmutable =
        base.kind === 'Pod' && verb === 'update' && !subresource && steps.length > 4;
      const weight = (isImmutable ? 0.1 : 1) / group.length ** 0.8;
      for (const value of valuesOf(steps.at(-1)))
        ranked.push({ site, value, rank: -Math.log(1 - random()) / weight });
    }
  return ranked
    .sort((a, b) => a.rank - b.rank)
    .slice(0, count)
    .map(({ site: { steps, ...request }, value }) => ({ ...request, changes: [{ steps, value }] }));
}

/** Adds a change to another field of the same struct. Half of the values are likely to be valid. */
function withSibling(testCase, random) {
  const [{ steps, value }] = testCase.changes;
  const depth = steps.findLastIndex(({ id }) => !id.endsWith('[]'));
  const parents = steps.slice(0, depth);
  const siblings = nextSteps(parents.at(-1)?.schema ?? testCase.base.schema)
    .filter(({ key }) => key !== steps[depth].key)
    .map((step) => [...parents, step])
    .filter((path) => !isTypeField(path));
  if (siblings.length === 0) return undefined;
  const change = (path, anyValue) => {
    const { schema, field } = path.at(-1);
    return { steps: path, value: random() < 0.5 ? minimalValue(schema, field) : anyValue };
  };
  const sibling = pick(siblings, random);
  const changes = [change(steps, value), change(sibling, pick(valuesOf(sibling.at(-1)), random))];
  return { ...testCase, changes };
}

function asPatch(testCase, random) {
  if (testCase.verb !== 'update') return undefined;
  const verb = pick(patchVerbs, random);
  const [{ steps }] = testCase.changes;
  const { schema, field } = steps.at(-1);
  if (verb !== 'strategic' || !schema.properties || random() < 0.5) return { ...testCase, verb };
  // The directive comes first, so that it shows in the case's name.
  const directive = { $patch: pick(['replace', 'delete'], random), ...minimalValue(schema, field) };
  return { ...testCase, verb, changes: [{ steps, value: directive }] };
}

function asApply(testCase, random) {
  if (!testCase.base.isUpdatable) return undefined;
  return { ...testCase, verb: testCase.verb === 'create' ? 'apply-new' : pick(applyVerbs, random) };
}

/** Returns creates with one changed field. `requestFor(testCase)` has the path and the body. */
export function drawCreateCases(bases, seed, count) {
  const sites = bases.flatMap((base) => [...objectSites(base)]);
  const creates = sites.filter(({ verb }) => verb === 'create');
  return draw(creates, count, seededRandom(seed));
}

/** Returns `count` cases that change one field, and a tenth as many of each other part. */
export function drawCases(bases, seed, count) {
  const random = seededRandom(seed);
  const share = Math.ceil(count / 10);
  const singles = draw(
    bases.flatMap((base) => [...objectSites(base)]),
    count,
    random,
  );
  const derive = (convert) =>
    singles
      .filter(() => random() < 0.3)
      .flatMap((testCase) => convert(testCase, random) ?? [])
      .slice(0, share);
  const stored = bases.filter(({ isUpdatable }) => isUpdatable);
  const parts = {
    'one field': singles,
    'two fields': derive(withSibling),
    patch: derive(asPatch),
    apply: derive(asApply),
    subresource: draw(
      stored.flatMap((base) => [...subresourceSites(base)]),
      share,
      random,
    ),
  };
  return Object.entries(parts).flatMap(([part, cases]) => cases.map((one) => ({ part, ...one })));
}
