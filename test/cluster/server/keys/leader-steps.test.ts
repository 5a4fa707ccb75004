import { createTask } from '../../../../cluster/server/keys/keyring.ts';
import { enterStep } from '../../../../cluster/server/keys/leader-steps.ts';
import { SteppedClock } from '../../../support/clocks/stepped-clock.ts';

it.each([
  { before: [], writeKey: undefined, kept: [] },
  { before: ['unused'], writeKey: undefined, kept: [] },
  { before: ['current', 'previous'], writeKey: 'current', kept: ['current', 'previous'] },
  { before: ['unused', 'current'], writeKey: 'current', kept: ['current'] },
])(
  'a new key is followed by $kept if the keys were $before',
  async ({ before, writeKey, kept }) => {
    const task = createTask('replace', [], undefined);
    const state = {
      keyring: { keyRoot: '/registry', task, writeKey, copies: [] },
      shared: { encryptionKeys: before.map((name) => ({ name, secret: '', createdAtMs: 0 })) },
    };
    const { shared } = await enterStep('distribute', task, state, { clock: new SteppedClock(0) });
    const names = shared.encryptionKeys.map(({ name }) => name);
    expect(names).toEqual([expect.stringMatching(/^frontdesk-managed-/), ...kept]);
  },
);
