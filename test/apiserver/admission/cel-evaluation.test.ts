import { evaluate } from '../../../apiserver/admission/cel-evaluation.ts';
import { onTestFinished } from '../../support/cleanup.ts';
import { scheduler } from '../../../runtime/scheduler/scheduler.ts';
import { compile } from '../../../apiserver/cel/environment.ts';

const program = compile('true', { variables: {} });

it('an expression waits for the next event-loop iteration only if this one is used up', async () => {
  const charge = jest.spyOn(scheduler, 'charge');
  const wait = jest.spyOn(scheduler, 'yield');
  onTestFinished(() => jest.restoreAllMocks());
  for (const isUsedUp of [false, true]) {
    charge.mockReturnValue(isUsedUp);
    expect((await evaluate(program, {})).result).toBe(true);
    expect(wait).toHaveBeenCalledTimes(Number(isUsedUp));
  }
});

it.each([
  [{ cost: 50_000 }, 0.5],
  ['over budget', 1],
])(
  'the outcome %j is charged as %d of an iteration, after the cost of starting',
  async (outcome, fraction) => {
    const charge = jest.spyOn(scheduler, 'charge');
    onTestFinished(() => jest.restoreAllMocks());
    await evaluate({ startEvaluation: () => ({ run: () => outcome }) }, {});
    expect(charge.mock.calls).toEqual([[0.02], [fraction]]);
  },
);
