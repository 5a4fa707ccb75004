// The defaulting, validating and conversion webhooks for Websites. Each is a path on one HTTPS
// server.
import { createServer } from 'node:https';
import { json } from 'node:stream/consumers';

const specIn = {
  'example.com/v1': ({ host, domain = host, replicas }) => ({ domain, replicas }),
  'example.com/v1beta1': ({ domain, host = domain, replicas }) => ({ host, replicas }),
};

const webhooks = {
  '/default': ({ object }) => {
    if (object.spec.replicas !== undefined) return { allowed: true };
    const patch = [{ op: 'add', path: '/spec/replicas', value: 2 }];
    return { allowed: true, patchType: 'JSONPatch', patch: btoa(JSON.stringify(patch)) };
  },

  '/validate': ({ object }) => ({
    allowed: object.spec.domain.endsWith('.example'),
    status: { message: 'spec.domain: must end with .example' },
  }),

  '/convert': ({ objects, desiredAPIVersion: apiVersion }) => ({
    result: { status: 'Success' },
    convertedObjects: objects.map((object) => ({
      ...object,
      apiVersion,
      // Server-side apply also converts partial objects, which may have no spec.
      spec: object.spec && specIn[apiVersion](object.spec),
    })),
  }),
};

async function answer(incoming) {
  const { apiVersion, kind, request } = await json(incoming);
  const { pathname } = new URL(incoming.url, 'https://webhooks');
  const response = { uid: request.uid, ...webhooks[pathname](request) };
  return JSON.stringify({ apiVersion, kind, response });
}

/** `certificate` holds `cert` and `key`, both in PEM format. */
export const webhookServer = (certificate) =>
  createServer(certificate, (incoming, outgoing) => {
    answer(incoming).then(
      (review) => outgoing.end(review),
      (error) => outgoing.writeHead(400).end(error.message),
    );
  });
