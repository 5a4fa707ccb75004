// Builds the authorizer chain from --authorization-mode or --authorization-config. Optional
// authorizers are loaded on demand.
import assert from 'node:assert/strict';
import {
  UnionAuthorizer,
  type NamedAuthorizer,
} from '../../../apiserver/auth/authorization/union-authorizer.ts';
import {
  alwaysAllow,
  alwaysDeny,
  type Mode,
} from '../../../apiserver/auth/authorization/always-allow-deny.ts';
import { readRules } from '../../../apiserver/auth/authorization/rbac/policy-rule.ts';
import {
  RbacAuthorizer,
  type AuthorizerInformerDeps,
} from '../../../apiserver/auth/authorization/rbac/rbac-authorizer.ts';
import type { Release } from '../../../apiserver/releases/release.ts';
import { defaultRbac } from '../../../apiserver/bootstrap/default-rbac.ts';
import type { AuthorizationConfig } from '../../flags/authorization-flags.ts';
import { rethrowAsUsageError } from '../../../runtime/options/flag-parser.ts';
import type { AuthorizationMode } from '../../flags/parser/value-parsers.ts';
import type { MetricSource } from '../../../runtime/metrics/prometheus.ts';
import { loadAndWatch, type ReloadDeps } from '../file-watcher.ts';
import { certificatesOf } from '../certs/webhook-endpoint.ts';
import { readSettingsText, type ReadText } from '../../../apiserver/apimachinery/settings-text.ts';
import type { AuthorizerSpec } from './authorization-configuration.ts';
import type { WebhookAuthorizers } from './webhook-authorizers.ts';

export interface OpenedAuthorizers {
  readonly authorizer: UnionAuthorizer;
  /** Present even without the RBAC mode, because privilege escalation checks need it. */
  readonly rbac: RbacAuthorizer;
  /**
   * Starts watching the objects that authorizers depend on. Decisions wait for the initial sync.
   */
  readonly follow: (informerDeps: AuthorizerInformerDeps) => void;
  readonly metrics: () => readonly MetricSource[];
}

export type AuthorizersDeps = ReloadDeps & {
  /** Decides which permissions every node has, and the form of a denial's reason. */
  readonly release?: Release;
};

/** @throws UsageError if an authorizer's configuration is invalid. */
export async function openAuthorizers(
  config: AuthorizationConfig,
  deps: AuthorizersDeps,
): Promise<OpenedAuthorizers> {
  const factory = new AuthorizerFactory(config, deps);
  const { modes, configFile } = config;
  const authorizer = new UnionAuthorizer([], deps.release);
  const families: (() => readonly MetricSource[])[] = [() => authorizer.families()];
  let specsInUse: readonly AuthorizerSpec[] = [];
  const use = async (specs: readonly AuthorizerSpec[]): Promise<void> => {
    authorizer.replace(await factory.createAll(specs));
    specsInUse = specs;
  };
  deps.certificateSources?.push(() =>
    Object.fromEntries(
      specsInUse.map(({ name, webhook }) => [
        `authorization-webhook/${name}`,
        certificatesOf(webhook?.endpoint ?? {}),
      ]),
    ),
  );
  if (configFile === undefined) {
    const load = async (read: ReadText): Promise<void> => use(await specsFromFlags(config, read));
    const loading = loadAndWatch({ flag: 'authorization-webhook-config-file', load }, deps);
    await loading.catch(rethrowAsUsageError(modes.join()));
  } else {
    const { watchAuthorizationConfig } = await import('./authorization-config-reloader.ts');
    const watching = watchAuthorizationConfig(configFile, use, deps);
    families.push(
      await watching.catch(rethrowAsUsageError(`--authorization-config ${configFile}`)),
    );
  }
  return {
    authorizer,
    rbac: factory.rbac,
    follow: (informerDeps) => {
      factory.follow(informerDeps);
    },
    metrics: () => [...families.flatMap((collect) => collect()), ...factory.metrics()],
  };
}

async function specsFromFlags(
  { modes, webhook: flags }: AuthorizationConfig,
  read: ReadText,
): Promise<readonly AuthorizerSpec[]> {
  const specOf = async (type: AuthorizationMode): Promise<AuthorizerSpec> => {
    if (type !== 'Webhook') return { type, name: type.toLowerCase() };
    const { webhookSettingsFromFlags } = await import('./webhook-authorizer-config.ts');
    return { type, name: 'default', webhook: await webhookSettingsFromFlags(flags, read) };
  };
  return Promise.all(modes.map(specOf));
}

/** Creates authorizers on demand. Each type is a singleton, except Webhook. */
class AuthorizerFactory {
  readonly rbac: RbacAuthorizer;
  readonly #config: AuthorizationConfig;
  readonly #deps: AuthorizersDeps;
  readonly #instances = new Map<AuthorizationMode, Mode>();
  /** The authorizers that watch objects. One that a reload creates is started at once. */
  readonly #informerUsers: { readonly start: (informerDeps: AuthorizerInformerDeps) => void }[];
  #informerDeps: AuthorizerInformerDeps | undefined;
  #webhooks: WebhookAuthorizers | undefined;

  constructor(config: AuthorizationConfig, deps: AuthorizersDeps) {
    this.#config = config;
    this.#deps = deps;
    this.rbac = new RbacAuthorizer();
    this.#informerUsers = [this.rbac];
  }

  follow(informerDeps: AuthorizerInformerDeps): void {
    this.#informerDeps = informerDeps;
    for (const authorizer of this.#informerUsers) authorizer.start(informerDeps);
  }

  metrics(): readonly MetricSource[] {
    return this.#webhooks?.metrics() ?? [];
  }

  async createAll(specs: readonly AuthorizerSpec[]): Promise<readonly NamedAuthorizer[]> {
    const authorizers: NamedAuthorizer[] = [];
    for (const spec of specs) {
      const mode =
        spec.type === 'Webhook'
          ? await this.#createWebhook(spec)
          : await this.#getOrCreate(spec.type);
      authorizers.push({ type: spec.type, name: spec.name, mode });
    }
    return authorizers;
  }

  async #getOrCreate(type: Exclude<AuthorizationMode, 'Webhook'>): Promise<Mode> {
    const mode = this.#instances.get(type) ?? (await this.#create(type));
    this.#instances.set(type, mode);
    return mode;
  }

  async #create(type: Exclude<AuthorizationMode, 'Webhook'>): Promise<Mode> {
    switch (type) {
      case 'AlwaysAllow':
        return alwaysAllow;
      case 'AlwaysDeny':
        return alwaysDeny;
      case 'RBAC':
        return this.rbac;
      case 'ABAC': {
        const { policyFile } = this.#config;
        if (policyFile === undefined) throw new Error('ABAC needs --authorization-policy-file');
        const { AbacAuthorizer } = await import('../../../apiserver/auth/authorization/abac.ts');
        return new AbacAuthorizer(await readSettingsText(policyFile));
      }
      case 'Node': {
        const { NodeAuthorizer } =
          await import('../../../apiserver/auth/authorization/node/node-authorizer.ts');
        const role = defaultRbac(this.#deps.release).find(
          ({ metadata }) => metadata.name === 'system:node',
        );
        const node = new NodeAuthorizer(readRules(role ?? {}));
        this.#informerUsers.push(node);
        if (this.#informerDeps !== undefined) node.start(this.#informerDeps);
        return node;
      }
    }
  }

  async #createWebhook({ webhook }: AuthorizerSpec): Promise<Mode> {
    const { WebhookAuthorizers } = await import('./webhook-authorizers.ts');
    this.#webhooks ??= new WebhookAuthorizers(this.#deps);
    assert(webhook !== undefined);
    return this.#webhooks.open(webhook);
  }
}
