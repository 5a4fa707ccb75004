// Runs a case of cases.ts on a server, and reduces the responses to lines of text.
import { until } from '../../support/until.ts';

/** The requests that create a CRD, whose `spec` has the schema, and then a custom resource. */
export function customRequests(group, schema, object) {
  const openAPIV3Schema = { type: 'object', properties: { spec: schema } };
  const crd = {
    metadata: { name: `things.${group}` },
    spec: {
      group,
      scope: 'Cluster',
      names: { kind: 'Thing', plural: 'things' },
      versions: [{ name: 'v1', served: true, storage: true, schema: { openAPIV3Schema } }],
    },
  };
  return [
    (api) => api.post('/apis/apiextensions.k8s.io/v1/customresourcedefinitions', crd),
    async (api) => {
      const path = `/apis/${group}/v1/things`;
      await until(async () => (await api.get(path)).code === 200);
      return api.post(path, { apiVersion: `${group}/v1`, kind: 'Thing', ...object });
    },
  ];
}

/** Returns the warnings, and then `accepted` or the errors of the first request that fails. */
export async function observe(api, title, { path, object, schema, patches = [], read }) {
  const name = title.toLowerCase().replace(/\W+/g, '-');
  const named = { metadata: { name }, ...object };
  const requests =
    schema === undefined
      ? [() => api.post(path, named)]
      : customRequests(`${name}.example.com`, schema, named);
  for (const [subresource, patch] of patches)
    requests.push(() =>
      api.patch([path, name, subresource].filter(Boolean).join('/'), 'merge', patch),
    );

  const lines = [];
  let result;
  for (const request of requests) {
    const { code, json, headers } = await request(api);
    if (headers.warning) lines.push(headers.warning);
    if (code >= 300) {
      const errors = json.details?.causes?.map(({ field, message }) => `${field}: ${message}`);
      return [...lines, ...new Set(errors?.sort() ?? [json.message])];
    }
    result = json;
  }
  if (read === undefined) return [...lines, 'accepted'];
  const value = read.split('.').reduce((parent, key) => parent?.[key], result);
  // The times that the cases send are in 2020.
  const text = JSON.stringify(value)?.replace(/(?!2020)\d{4}-\d\d-\d\dT[\d:]+Z/g, '<now>');
  return [...lines, `accepted with ${text ?? 'the field unset'}`];
}
