// `validate` and the server must agree on generated creates. VALIDATE_CASES sets their number.
import { checkFile } from '../../../client/diagnostics/check-file.ts';
import { KindCatalog } from '../../../client/diagnostics/kind-catalog.ts';
import { discoverBases, prepareNamespace } from './bases.ts';
import { describeCase, drawCreateCases } from './cases.ts';
import { requestFor, send } from './requests.ts';
import { withOurServer } from './servers.ts';
import { seed } from '../../support/seeds.ts';

const count = Number(process.env.VALIDATE_CASES ?? 2000);

/** Rejections for the state or the settings of the cluster, or for the URL of the request. */
const dependsOnCluster =
  /" not found|no PriorityClass|priority admission controller|not configured|failed to allocate|valid range|already exists|does not match (?:the |event\.)namespace|admin access/;

it('validate accepts exactly the creates that the server accepts', async () => {
  const catalog = new KindCatalog();
  const disagreements = [];
  let compared = 0;
  await withOurServer(catalog.release.name, async (api) => {
    // Reviews and Bindings are requests, not manifests, so validate only decodes them.
    const bases = (await discoverBases(api)).filter(
      ({ object }) => !catalog.find(object.apiVersion, object.kind).virtual,
    );
    for (const base of bases) await prepareNamespace(api, base);
    for (const testCase of drawCreateCases(bases, seed, count)) {
      const request = requestFor(testCase);
      if (request.type !== 'create') continue;
      const { code, text } = await send(api, {
        ...request,
        path: `${request.path}&fieldValidation=Strict`,
      });
      const rejection = code < 300 ? undefined : JSON.parse(text).message;
      const { diagnostics } = checkFile('', JSON.stringify(request.body), catalog);
      if (dependsOnCluster.test(rejection ?? '')) continue;
      compared++;
      const error = diagnostics.find(({ severity }) => severity === 'error')?.message;
      if ((error === undefined) !== (rejection === undefined))
        disagreements.push(`${describeCase(testCase)}: ${rejection ?? `only validate: ${error}`}`);
    }
  });
  expect(disagreements).toEqual([]);
  expect(compared).toBeGreaterThan(count / 2);
}, 600_000);
