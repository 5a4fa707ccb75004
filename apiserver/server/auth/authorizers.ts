// Builds the authorizer chain from --authorization-mode or --authorization-config. Optional
// authorizers are loaded on demand.
import { readFile } from 'node:fs/promises';
import { Authorizers, type NamedMode } from '../../auth/authorization/union-authorizer.js';
import { alwaysAllow, alwaysDeny, type Mode } from '../../auth/authorization/always-allow-deny.js';
import { readRules } from '../../auth/authorization/rbac/policy-rule.js';
import { Rbac, type Followed } from '../../auth/authorization/rbac/rbac-authorizer.js';
import { defaultRbac } from '../../bootstrap/default-rbac.js';
import type { AuthorizationConfig } from '../../flags/authorization-flags.js';
import { UsageError } from '../../flags/parser/parse.js';
import type { AuthorizationMode } from '../../flags/parser/value-parsers.js';
import type { MetricFamily } from '../../../store/index.js';
import type { FollowedFiles } from '../file-watcher.js';
import { decodeText } from '../../apimachinery/text-encoding.js';
import type { AuthorizerChoice } from './authorization-configuration.js';
import type { WebhookAuthorizers } from './webhook-authorizers.js';

export interface OpenedAuthorizers {
  readonly authorizer: Authorizers;
  /** Present even without the RBAC mode, because privilege escalation checks need it. */
  readonly rbac: Rbac;
  /**
   * Starts watching the objects that authorizers depend on. Decisions wait for the initial sync.
   */
  readonly follow: (followed: Followed) => void;
  readonly metrics: () => readonly MetricFamily[];
}

export type AuthorizerGround = Pick<FollowedFiles<unknown>, 'clock' | 'log' | 'signal'>;

/** @throws UsageError if an authorizer's configuration is invalid. */
export async function openAuthorizers(
  config: AuthorizationConfig,
  ground: AuthorizerGround,
): Promise<OpenedAuthorizers> {
  const all = new AllAuthorizers(config, ground);
  const { modes, configFile } = config;
  const authorizer = new Authorizers([]);
  const families: (() => readonly MetricFamily[])[] = [() => authorizer.families()];
  if (configFile === undefined) {
    const chosen = modes.map((type) => ({
      ...{ type, name: type === 'Webhook' ? 'default' : type.toLowerCase() },
    }));
    authorizer.replace(await inWordsOf(modes.join(), () => all.named(chosen)));
  } else {
    const { followAuthorizers } = await import('./authorization-config-reloader.js');
    const open = (choices: readonly AuthorizerChoice[]) => all.named(choices);
    families.push(
      await inWordsOf(`--authorization-config ${configFile}`, () =>
        followAuthorizers(configFile, open, authorizer, ground),
      ),
    );
  }
  return {
    authorizer,
    rbac: all.rbac,
    follow: (followed) => {
      all.follow(followed);
    },
    metrics: () => [...families.flatMap((each) => each()), ...all.families()],
  };
}

async function inWordsOf<T>(what: string, open: () => Promise<T>): Promise<T> {
  try {
    return await open();
  } catch (error) {
    const why = error instanceof Error ? error.message : String(error);
    throw new UsageError(`${what}: ${why}`);
  }
}

/** Creates authorizers on demand. Each type is a singleton, except Webhook. */
class AllAuthorizers {
  readonly rbac: Rbac;
  readonly #config: AuthorizationConfig;
  readonly #ground: AuthorizerGround;
  readonly #known = new Map<AuthorizationMode, Mode>();
  readonly #followers: { readonly follow: (followed: Followed) => void }[];
  #followed: Followed | undefined;
  #webhooks: WebhookAuthorizers | undefined;

  constructor(config: AuthorizationConfig, ground: AuthorizerGround) {
    this.#config = config;
    this.#ground = ground;
    this.rbac = new Rbac(ground.clock);
    this.#followers = [this.rbac];
  }

  follow(followed: Followed): void {
    this.#followed = followed;
    for (const each of this.#followers) each.follow(followed);
  }

  families(): readonly MetricFamily[] {
    return this.#webhooks?.families() ?? [];
  }

  async named(choices: readonly AuthorizerChoice[]): Promise<readonly NamedMode[]> {
    const named: NamedMode[] = [];
    for (const choice of choices) {
      const mode =
        choice.type === 'Webhook' ? await this.#webhook(choice) : await this.#one(choice.type);
      named.push({ type: choice.type, name: choice.name, mode });
    }
    return named;
  }

  async #one(type: Exclude<AuthorizationMode, 'Webhook'>): Promise<Mode> {
    const mode = this.#known.get(type) ?? (await this.#open(type));
    this.#known.set(type, mode);
    return mode;
  }

  async #open(type: Exclude<AuthorizationMode, 'Webhook'>): Promise<Mode> {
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
        const { Abac } = await import('../../auth/authorization/abac.js');
        return new Abac(decodeText(await readFile(policyFile)));
      }
      case 'Node': {
        const { NodeAuthorizer } = await import('../../auth/authorization/node/node-authorizer.js');
        const role = defaultRbac().find(({ metadata }) => metadata.name === 'system:node');
        const node = new NodeAuthorizer(readRules(role ?? {}));
        this.#followers.push(node);
        if (this.#followed !== undefined) node.follow(this.#followed);
        return node;
      }
    }
  }

  async #webhook(choice: AuthorizerChoice): Promise<Mode> {
    const { WebhookAuthorizers } = await import('./webhook-authorizers.js');
    this.#webhooks ??= new WebhookAuthorizers(this.#ground);
    return this.#webhooks.open(choice, this.#config.webhook);
  }
}
