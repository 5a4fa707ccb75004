// Crashes the controllers after each write of a workload, and restarts them with one resource that
// they cannot see yet. The final objects must equal those of an undisturbed run.
import { RestartFixture } from './restart-fixture.ts';
import { workloads } from './restart-workloads.ts';

async function run(workload, maxWrites, recover) {
  const fixture = await new RestartFixture(workload).open();
  try {
    const step = await workload.prepare(fixture);
    await fixture.settle();
    Object.assign(fixture, { writeCount: 0, maxWrites });
    await step();
    await fixture.settle();
    const { writeCount } = fixture;
    await recover(fixture);
    await fixture.settle(4);
    return { writeCount, objects: [...(await fixture.storedObjects()).values()] };
  } finally {
    await fixture.close();
  }
}

function nameOf({ kind, metadata, spec }) {
  if (kind === 'PersistentVolume') return `${kind} for ${spec.claimRef.name}`;
  return `${kind} ${spec?.hostname ?? metadata.generateName ?? metadata.name}`;
}

/** Leaves out times, UIDs and random suffixes. A node port's allocation has no metadata. */
function summarize(object) {
  if (object.metadata === undefined) return JSON.stringify(object);
  const { namespace, deletionTimestamp, finalizers, ownerReferences } = object.metadata;
  return JSON.stringify({
    name: nameOf(object),
    namespace,
    isTerminating: deletionTimestamp !== undefined,
    finalizers,
    owners: ownerReferences?.map(({ kind }) => kind),
    phase: object.status?.phase,
    used: object.status?.used,
  });
}

const summariesOf = ({ objects }) => objects.map(summarize).sort();

const withLateList = (plural) => async (fixture) => {
  const release = fixture.delayList(plural);
  await fixture.restart();
  release();
};

const withMissingKey = (plural) => async (fixture) => {
  fixture.undecryptable = plural;
  await fixture.restart();
  fixture.reloadKeys();
};

describe.each(workloads)('$name', (workload) => {
  let undisturbed;
  const runUndisturbed = () => (undisturbed ??= run(workload, Infinity, () => {}));

  it('leaves the expected objects', async () => {
    const { objects } = await runUndisturbed();
    const isListed = ({ kind = '' }) => workload.resources.includes(`${kind.toLowerCase()}s`);
    expect(objects.filter(isListed).map(nameOf).sort()).toEqual(workload.remaining);
  });

  it.each(workload.resources)('survives each restart with a late list of %s', async (plural) => {
    const expected = await runUndisturbed();
    for (let maxWrites = 0; maxWrites <= expected.writeCount; maxWrites++) {
      const objects = summariesOf(await run(workload, maxWrites, withLateList(plural)));
      expect({ maxWrites, objects }).toEqual({ maxWrites, objects: summariesOf(expected) });
    }
  });

  it.each(workload.resources)('survives a start without the key of %s', async (plural) => {
    const objects = summariesOf(await run(workload, 0, withMissingKey(plural)));
    expect(objects).toEqual(summariesOf(await runUndisturbed()));
  });
});
