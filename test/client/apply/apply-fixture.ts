// Connects an ApiClient to the REST layer without a socket. A test can see and replace each response.
import { ApiError } from '../../../apiserver/apimachinery/api-error.ts';
import { apiServer } from '../../../apiserver/apimachinery/user-info.ts';
import { localClient } from '../../../apiserver/rest/local-client.ts';
import { ApiClient } from '../../../client/api-client.ts';
import { Applier } from '../../../client/apply/applier.ts';
import { onTestFinished } from '../../support/cleanup.ts';
import { RestFixture } from '../../support/servers/rest-fixture.ts';

export const lastApplied = 'kubectl.kubernetes.io/last-applied-configuration';

const verbs = { GET: 'get', POST: 'create', PATCH: 'patch', DELETE: 'delete' };
const pathPattern =
  /^\/(?:api|apis\/([^/]+))\/([^/]+)(?:(?:\/namespaces\/([^/]+))?\/([^/]+)(?:\/(.+))?)?$/;

/** Returns an interceptor's action that responds with an error. */
export const failWith =
  (code, message = 'injected') =>
  () => {
    throw new ApiError(code, 'Injected', message);
  };

class ApplyFixture {
  /** The requests apart from discovery, such as `GET`, `PATCH apply` and `POST dry`. */
  readonly requests = [];
  readonly warnings = [];
  pauseCount = 0;
  onPause = () => {};
  readonly client = new ApiClient(
    { request: (request) => this.#respond(request) },
    { namespace: 'default' },
  );
  readonly rest;
  /** Another client of the same server. */
  readonly other;
  readonly #interceptors = [];

  constructor(rest) {
    this.rest = rest;
    this.other = localClient(rest.deps, apiServer);
    this.client.pause = async () => {
      if (++this.pauseCount > 100) throw new Error('the client waits without end');
      await this.onPause();
    };
  }

  applier(options = {}) {
    return new Applier(this.client, { onWarning: (text) => this.warnings.push(text), ...options });
  }

  /** Runs one command, a second after the last, and returns its line without the object's name. */
  async apply(manifest, options) {
    this.rest.clock.advance(1000);
    this.requests.length = 0;
    return (await this.applier(options).apply(manifest)).replace(/^\S+ /, '');
  }

  /** Runs `action` before the server gets the next `times` requests with this label. */
  intercept(label, action, times = 1) {
    this.#interceptors.push({ label, action, times });
  }

  async #respond(request) {
    const { code, object } = await this.#route(request).catch((error) => {
      if (!(error instanceof ApiError)) throw error;
      return { code: error.code, object: error.toStatus() };
    });
    return {
      code,
      warnings: this.rest.warnings.splice(0),
      body: [Buffer.from(JSON.stringify(object))],
    };
  }

  async #route({ method, path, headers, body }) {
    if (path === '/apis') return { code: 200, object: { groups: [] } };
    const [pathname, query = ''] = path.split('?');
    const [, group = '', version, namespace, resource, name] = pathPattern.exec(pathname);
    if (resource === undefined) return { code: 200, object: this.#discover(group, version) };

    const contentType = headers['Content-Type'];
    const patchType = /(apply|strategic|merge)-/.exec(contentType)?.[1];
    const label = [method, patchType, query.includes('dryRun') && 'dry'].filter(Boolean).join(' ');
    this.requests.push(label);
    await this.#interceptors.find((each) => each.label === label && each.times-- > 0)?.action();

    const request = {
      group,
      version,
      namespace,
      resource,
      name,
      query,
      contentType,
      body: body?.toString(),
    };
    if (method !== 'GET' || name !== undefined) return this.rest.request(verbs[method], request);
    return { code: 200, object: { items: (await this.rest.list(request)).items } };
  }

  #discover(group, version) {
    const resources = this.rest.deps.resources
      .all()
      .filter((each) => each.group === group && each.version === version)
      .map(({ plural, singular, kind, scope, verbs }) => ({
        name: plural,
        singularName: singular,
        kind,
        verbs,
        namespaced: scope === 'Namespaced',
      }));
    return { resources };
  }
}

export async function openApplyFixture(rest?: RestFixture) {
  if (rest === undefined) {
    rest = await new RestFixture().open();
    onTestFinished(() => rest.close());
  }
  return new ApplyFixture(rest);
}
