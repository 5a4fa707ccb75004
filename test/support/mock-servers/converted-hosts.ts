// The two-version custom resource Host and its conversion webhook. v1 has `spec.host` and
// `spec.port`; v2 has `spec.address`.
import { startWebhook, type WebhookServer } from './webhook-server.ts';

interface ConversionRequest {
  readonly uid: string;
  readonly desiredAPIVersion: string;
  readonly objects: readonly {
    readonly apiVersion: string;
    readonly spec: Readonly<Record<string, string>>;
  }[];
}

export function converted(review: {
  readonly apiVersion: string;
  readonly request: unknown;
}): string {
  // Safe because the server sends a ConversionReview.
  const { uid, desiredAPIVersion, objects } = review.request as ConversionRequest;
  const convertedObjects = objects.map((object) => {
    const { host = '', port = '', address = '' } = object.spec;
    const [name = '', number = ''] = address.split(':');
    const spec = desiredAPIVersion.endsWith('/v2')
      ? { address: `${host}:${port}` }
      : { host: name, port: number };
    return { ...object, apiVersion: desiredAPIVersion, spec };
  });
  const response = { uid, result: { status: 'Success' }, convertedObjects };
  return JSON.stringify({ apiVersion: review.apiVersion, kind: 'ConversionReview', response });
}

const stringFields = (...names: readonly string[]) => ({
  type: 'object',
  properties: Object.fromEntries(names.map((name) => [name, { type: 'string' }])),
});
const version = (name: string, spec: object, storage: boolean, fields: readonly string[]) => ({
  name,
  served: true,
  storage,
  subresources: { status: {} },
  selectableFields: fields.map((field) => ({ jsonPath: `.spec.${field}` })),
  schema: {
    openAPIV3Schema: { type: 'object', properties: { spec, status: stringFields('phase') } },
  },
});

export const startConverter = (): Promise<WebhookServer> =>
  startWebhook((review) => converted(review));

export const hostVersions = (storage: 'v1' | 'v2') => [
  version('v1', stringFields('host', 'port'), storage === 'v1', ['port']),
  version('v2', stringFields('address'), storage === 'v2', ['address']),
];

export const hostCrd = ({ url, caBundle }: WebhookServer) => ({
  apiVersion: 'apiextensions.k8s.io/v1',
  kind: 'CustomResourceDefinition',
  metadata: { name: 'hosts.example.com' },
  spec: {
    group: 'example.com',
    scope: 'Namespaced',
    names: { plural: 'hosts', kind: 'Host' },
    versions: hostVersions('v1'),
    conversion: {
      strategy: 'Webhook',
      webhook: {
        clientConfig: { url: `${url}/convert`, caBundle },
        conversionReviewVersions: ['v1'],
      },
    },
  },
});

export const host = (apiVersion: string, name: string, spec: object = {}) => ({
  apiVersion: `example.com/${apiVersion}`,
  kind: 'Host',
  metadata: { name },
  spec,
});
