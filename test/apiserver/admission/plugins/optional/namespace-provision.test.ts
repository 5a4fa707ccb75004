import { optionalPlugins } from '../../../../../apiserver/admission/plugins/optional/optional-plugins.ts';
import { ApiError } from '../../../../../apiserver/apimachinery/api-error.ts';
import { lookupsOf, runAdmission } from '../admit.ts';

const { getEntry } = lookupsOf({ 'namespaces/shop': {} });
const run = (create, fields) =>
  runAdmission(
    optionalPlugins.NamespaceAutoProvision({ getEntry, client: () => ({ create }) }),
    'CREATE pods',
    { namespace: 'new', ...fields },
  );

describe('NamespaceAutoProvision', () => {
  it('creates only the missing namespace of a real create', async () => {
    const create = jest.fn();
    for (const fields of [
      {},
      { namespace: 'shop' },
      { namespace: undefined },
      { isDryRun: true },
      { operation: 'UPDATE' },
    ])
      await run(create, fields);
    expect(create.mock.calls).toEqual([
      [{ apiVersion: 'v1', kind: 'Namespace', metadata: { name: 'new' } }],
    ]);
  });

  it('tolerates only the error that the namespace exists by now', async () => {
    const failWith = (error) => run(() => Promise.reject(error));
    expect((await failWith(new ApiError(409, 'AlreadyExists', 'a'))).verdict).toBe('admitted');
    expect(await failWith(new ApiError(422, 'Invalid', 'bad name'))).toMatchObject({
      verdict: 'bad name',
      error: { code: 403 },
    });
    await expect(failWith(new Error('bug'))).rejects.toThrow('bug');
  });
});
