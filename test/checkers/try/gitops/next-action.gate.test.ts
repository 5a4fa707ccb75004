import { passivePolicy } from '../../../../checkers/repository/model/delivery.ts';
import { DeliveryGraph } from '../../../../checkers/try/installers/gitops/reconcile/delivery-graph.ts';
import { chooseNextAction } from '../../../../checkers/try/installers/gitops/reconcile/next-action.ts';

const target = (name: string) => ({ kind: 'Kustomization', namespace: 'default', name });
const delivery = (name: string, dependsOn: string[] = [], objects: object[] = []) => ({
  key: name,
  object: target(name),
  objects,
  policy: { ...passivePolicy, dependencies: dependsOn.map(target) },
});

function choose(all, states = {}): string {
  const { type, deliveries } = chooseNextAction({
    graph: new DeliveryGraph(all),
    stateOf: ({ key }) => states[key] ?? { type: 'pending' },
    hasWork: () => true,
    projectErrors: [],
  });
  return `${type} ${deliveries.map(({ key }) => key).join()}`;
}

describe('chooseNextAction', () => {
  it.each([
    [{ type: 'pending' }, 'apply db'],
    [{ type: 'applied' }, 'check-health db'],
    [{ type: 'applied', health: { type: 'healthy' } }, 'apply web'],
    [{ type: 'applied', health: { type: 'unhealthy' } }, 'waive-health db'],
    [{ type: 'applied', health: { type: 'waived' } }, 'apply web'],
    [{ type: 'failed', retry: 'due' }, 'apply db'],
    [{ type: 'failed', retry: 'waiting' }, 'finish web'],
  ])('with a dependency in the state %j chooses: %s', (db, action) => {
    expect(choose([delivery('web', ['db']), delivery('db')], { db })).toBe(action);
  });

  it('applies all deliveries of a cycle', () => {
    expect(choose([delivery('a', ['b']), delivery('b', ['a'])])).toBe('apply a,b');
  });

  it('waits for the delivery of a Namespace, unless that one must come later', () => {
    const namespace = { apiVersion: 'v1', kind: 'Namespace', metadata: { name: 'shop' } };
    const web = delivery(
      'web',
      [],
      [{ apiVersion: 'v1', kind: 'Pod', metadata: { namespace: 'shop' } }],
    );
    expect(choose([web, delivery('base', [], [namespace])])).toBe('apply base');
    expect(choose([web, delivery('base', ['web'], [namespace])])).toBe('provide-and-apply web');
  });
});
