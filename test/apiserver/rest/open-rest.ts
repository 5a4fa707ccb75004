// A RestFixture for one test, with short requests, one admission plugin and custom resources.
import { AdmissionChain } from '../../../apiserver/admission/chain.ts';
import { patchMediaTypes } from '../../../apiserver/apimachinery/patch-media-types.ts';
import { parseCrd } from '../../../apiserver/crd/crd.ts';
import { buildCrdResources } from '../../../apiserver/crd/served-resources.ts';
import { scheduler } from '../../../runtime/scheduler/scheduler.ts';
import { onTestFinished } from '../../support/cleanup.ts';
import { crd, crdVersion } from '../../support/objects/objects.ts';
import { RestFixture } from '../../support/servers/rest-fixture.ts';

const parseEntry = ({ bytes }) => JSON.parse(Buffer.from(bytes).toString());

class TestRest {
  /** A test can set `mutate` and `validate`. No other admission plugin runs. */
  hooks = {};

  constructor(overrides) {
    const mutate = (request) => this.hooks.mutate?.(request);
    const validate = (request) => this.hooks.validate?.(request);
    const admission = new AdmissionChain([{ name: 'Test', mutate, validate }]);
    this.fixture = new RestFixture(undefined, undefined, { admission, ...overrides });
    this.deps = this.fixture.deps;
    this.warnings = this.fixture.warnings;
  }

  /** `line` is `VERB PLURAL[.VERSION][/NAME[/SUBRESOURCE]][?QUERY]`. A patch's verb is its type. */
  request(line, body, changes) {
    const [, verb, target, query] = /^(\w+) ([^?]+)\??(.*)$/.exec(line);
    const [collection, name, subresource] = target.split('/');
    const [resource, version] = collection.split('.');
    const { group } = this.deps.resources.all().find(({ plural }) => plural === resource);
    const contentType = patchMediaTypes[verb];
    const request = { group, version, resource, name, subresource, query, body, contentType };
    return { ...this.fixture.call(contentType ? 'patch' : verb, request), ...changes };
  }

  /** Resolves to the object, to the page with its `items`, or else to the reply. */
  async send(line, body, changes) {
    const reply = await this.fixture.handler.handle(this.request(line, body, changes));
    if (reply.type === 'list') return { ...reply.page, items: reply.page.entries.map(parseEntry) };
    return reply.type === 'object' ? parseEntry(reply.entry) : reply;
  }

  /** Resolves to `ok`, or to the code and the message of the error. */
  outcome(...request) {
    return this.send(...request).then(
      () => 'ok',
      ({ code, message }) => `${code} ${message}`,
    );
  }

  storage(plural) {
    return this.deps.storage.for(this.request(`get ${plural}`).resource);
  }

  /** Runs `work` during the next validating admission, which is between a read and a write. */
  interrupt(work) {
    this.hooks.validate = async () => {
      this.hooks.validate = undefined;
      await work();
    };
  }

  /** Serves Widgets in the versions v1, which is stored, v2 and so on. */
  serveWidgets(versions = [{}], convertByWebhook) {
    const object = crd('widgets', 'Widget');
    object.spec.versions = versions.map((fields, index) => ({
      ...crdVersion(`v${index + 1}`),
      storage: index === 0,
      ...fields,
    }));
    const webhook = { clientConfig: {}, conversionReviewVersions: ['v1'] };
    if (convertByWebhook) object.spec.conversion = { strategy: 'Webhook', webhook };
    const parsed = parseCrd(object);
    this.crdState = { key: '/crd', revision: 0, isTerminating: false };
    const { resources, types } = buildCrdResources(
      { ...parsed, acceptedNames: parsed.names, typeKind: 'Widget' },
      { types: this.deps.types, definition: () => this.crdState, convertByWebhook },
    );
    for (const [name, schema] of types) this.deps.types.put(name, schema);
    this.deps.resources.put(resources);
  }
}

export async function openRest(overrides = {}) {
  const rest = new TestRest(overrides);
  onTestFinished(() => rest.fixture.close());
  await rest.fixture.open();
  return rest;
}

export const widget = (content = {}, version = 'v1') => ({
  apiVersion: `example.com/${version}`,
  kind: 'Widget',
  ...content,
  metadata: { name: 'a', ...content.metadata },
});

/** Returns the fields of a CRD's version with these top-level properties. */
export const withProperties = (properties) => ({
  schema: { openAPIV3Schema: { type: 'object', properties } },
});

/** Counts how often `work` gives up the event loop for a large step. */
export async function countLargeSteps(work) {
  const spy = jest.spyOn(scheduler, 'yield');
  try {
    await work();
    return spy.mock.calls.length;
  } finally {
    spy.mockRestore();
  }
}
