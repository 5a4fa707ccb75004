// Widgets whose field `old` in v1 is called `new` in v2.
import { openRest, withProperties } from '../open-rest.ts';

const text = { type: 'string' };
const version = (field) => ({
  ...withProperties({
    [field]: text,
    other: text,
    spec: { type: 'object', properties: { size: { type: 'integer' } } },
  }),
  selectableFields: [{ jsonPath: `.${field}` }, { jsonPath: '.other' }],
  subresources: {
    status: {},
    scale: { specReplicasPath: '.spec.size', statusReplicasPath: '.status.size' },
  },
});

function rename(object, apiVersion) {
  const { old, new: value = old, ...rest } = structuredClone(object);
  return {
    ...rest,
    apiVersion,
    ...(value && { [apiVersion.endsWith('1') ? 'old' : 'new']: value }),
  };
}

/** `webhook.calls` has the number of objects in each call. `webhook.alter` changes each result. */
export async function openRenamedWidgets(overrides) {
  const rest = await openRest(overrides);
  const webhook = { calls: [], alter: (object) => object };
  rest.serveWidgets([version('old'), version('new')], async (_, objects, apiVersion, client) => {
    webhook.calls.push(objects.length);
    webhook.client = client;
    return objects.map((object) => webhook.alter(rename(object, apiVersion)));
  });
  return { rest, webhook };
}

export const failWith = (error) => () => {
  throw error;
};
