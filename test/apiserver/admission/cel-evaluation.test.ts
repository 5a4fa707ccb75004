import { buildCelVariables, evaluate } from '../../../apiserver/admission/cel-evaluation.ts';
import { onTestFinished } from '../../support/cleanup.ts';
import { scheduler } from '../../../runtime/scheduler/scheduler.ts';
import { compile } from '../../../apiserver/cel/environment.ts';
import { policyVariables } from '../../../apiserver/cel/admission-variables.ts';
import { requestOf } from './plugins/admit.ts';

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

describe('the authorizer of an expression', () => {
  const request = requestOf('UPDATE deployments.apps/status');

  async function attributesOf(check: string) {
    let attributes;
    const authorizer = {
      authorize(received) {
        attributes = received;
        return { allowed: true, reason: '' };
      },
    };
    const values = buildCelVariables(request, request.resource, authorizer, {});
    const expression = `authorizer.${check}.check('list').allowed()`;
    await evaluate(compile(expression, { variables: policyVariables(false) }), values);
    return attributes;
  }

  it('is asked about each attribute of the request for requestResource', async () => {
    expect(await attributesOf('requestResource')).toMatchObject({
      user: request.user,
      verb: 'list',
      resource: {
        group: 'apps',
        version: '*',
        plural: 'deployments',
        subresource: 'status',
        namespace: 'shop',
        name: 'a',
      },
    });
  });

  it('is asked about each attribute that the expression sets', async () => {
    const { resource } = await attributesOf(
      `group('g').resource('r').subresource('s').namespace('ns').name('n').fieldSelector('f=1').labelSelector('l=2')`,
    );
    expect({ ...resource, selection: resource.selection() }).toMatchObject({
      group: 'g',
      plural: 'r',
      subresource: 's',
      namespace: 'ns',
      name: 'n',
      selection: { fields: [{ path: 'f', value: '1' }], labels: [{ key: 'l', values: ['2'] }] },
    });
  });

  it('is asked about the path and the ServiceAccount that the expression names', async () => {
    expect(await attributesOf(`serviceAccount('ci', 'bot').path('/metrics')`)).toMatchObject({
      user: {
        name: 'system:serviceaccount:ci:bot',
        groups: ['system:serviceaccounts', 'system:serviceaccounts:ci'],
      },
      path: '/metrics',
      resource: undefined,
    });
  });
});
