import { namespaceLifecycle } from '../../../../apiserver/admission/plugins/namespace-lifecycle.ts';
import { Release } from '../../../../apiserver/releases/release.ts';
import { lookupsOf, runAdmission } from './admit.ts';

const { getEntry } = lookupsOf({
  'namespaces/shop': {},
  'namespaces/old': { status: { phase: 'Terminating' } },
});
const run = (line, fields, minor = 36) =>
  runAdmission(namespaceLifecycle(getEntry, new Release({ minor })), line, fields);
const notFound = { verdict: 'namespaces "gone" not found' };
const unconditional = { inputs: [] };

describe('NamespaceLifecycle', () => {
  it.each([
    ...['default', 'kube-system', 'kube-public'].map((name) => [
      'DELETE namespaces',
      { name },
      { verdict: 'this namespace may not be deleted' },
    ]),
    ['UPDATE namespaces', { name: 'default' }, unconditional],
    ['DELETE namespaces', {}, unconditional],
    ['CREATE nodes', { namespace: undefined }, unconditional],
    ['CREATE pods', {}, { inputs: ['namespaces/shop'] }],
    ['UPDATE pods', { namespace: 'old' }, unconditional],
    ['DELETE pods', { namespace: 'gone' }, unconditional],
    ['UPDATE pods', { namespace: 'gone', oldObject: {} }, notFound],
  ])('for %s with %j: %j', async (line, fields, expected) => {
    expect(await run(line, fields)).toMatchObject(expected);
  });

  it.each([
    ['UPDATE', {}, unconditional],
    ['UPDATE', undefined, notFound],
    ['CREATE', {}, notFound],
  ])('in 1.37, for %s of %j in a missing namespace: %j', async (operation, oldObject, expected) => {
    expect(await run(`${operation} pods`, { namespace: 'gone', oldObject }, 37)).toMatchObject(
      expected,
    );
  });

  it('gives the cause by which controllers recognize a terminating namespace', async () => {
    const { verdict, error } = await run('CREATE pods', { namespace: 'old' });
    expect(verdict).toBe(
      'unable to create new content in namespace old because it is being terminated',
    );
    expect(error.details.causes).toEqual([
      {
        reason: 'NamespaceTerminating',
        message: 'namespace old is being terminated',
        field: 'metadata.namespace',
      },
    ]);
  });
});
