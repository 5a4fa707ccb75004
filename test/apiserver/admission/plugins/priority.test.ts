// The cases follow "Pod Priority and Preemption" in the Kubernetes documentation.
import { priority } from '../../../../apiserver/admission/plugins/priority.ts';
import { lookupsOf, runAdmission } from './admit.ts';

const classOf = (name, value, globalDefault) => ({ metadata: { name }, value, globalDefault });
const [low, usual] = [classOf('low', 1), classOf('usual', 5, true)];
function run(classes, line, object, oldObject) {
  const { getEntry, listObjects } = lookupsOf(
    Object.fromEntries(classes.map((each) => [`priorityclasses/${each.metadata.name}`, each])),
  );
  return runAdmission(
    priority(getEntry, listObjects),
    line,
    structuredClone({ object, oldObject }),
  );
}

describe('Priority', () => {
  it.each([
    [[low], {}, { priority: 0 }, []],
    [[low, usual], {}, { priority: 5, priorityClassName: 'usual' }, []],
    [[low, usual], { priorityClassName: 'low' }, { priority: 1 }, ['priorityclasses/low']],
  ])(
    'with the classes %j, adds to %j the fields %j',
    async (classes, spec, added, expectedInputs) => {
      const { object, inputs } = await run(classes, 'CREATE pods', { spec });
      expect([object.spec, inputs]).toEqual([
        { ...spec, ...added, preemptionPolicy: 'PreemptLowerPriority' },
        expectedInputs,
      ]);
    },
  );

  it.each([
    [{ priorityClassName: 'gone' }, 'no PriorityClass with name gone was found'],
    [
      { priority: 1 },
      'the integer value of priority (1) must not be provided in pod spec; priority admission controller computed 0 from the given PriorityClass name',
    ],
  ])('rejects a Pod with %j', async (spec, message) => {
    expect((await run([], 'CREATE pods', { spec })).verdict).toBe(message);
  });

  it.each([{}, { priority: 2 }])('fills in only what an update to %j leaves out', async (spec) => {
    const old = { priority: 1, preemptionPolicy: 'Never' };
    expect((await run([], 'UPDATE pods', { spec }, { spec: old })).object.spec).toEqual({
      ...old,
      ...spec,
    });
  });

  it.each(['CREATE', 'UPDATE'])('allows only one default class on %s', async (operation) => {
    const write = (object) =>
      run([low, usual], `${operation} priorityclasses.scheduling.k8s.io`, object);
    expect((await write(classOf('new', 1, true))).verdict).toBe(
      'PriorityClass usual is already marked as default. Only one default can exist',
    );
    expect([(await write(usual)).inputs, (await write(low)).inputs]).toEqual([
      ['priorityclasses/'],
      [],
    ]);
  });
});
