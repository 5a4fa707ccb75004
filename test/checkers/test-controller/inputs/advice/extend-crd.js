// Adds a field to its CRD when it starts, and then acts as status.js does.
import { call } from '../client.js';

const path = '/apis/apiextensions.k8s.io/v1/customresourcedefinitions/widgets.example.com';
const { versions } = (await call('GET', path)).spec;
versions[0].schema.openAPIV3Schema.properties.spec.properties.color = { type: 'string' };
await call('PATCH', path, { spec: { versions } });
await import('./status.js');
