// The public types of the request log, fault rules and scripted exec.

/** One HTTP request in the request log. A string that does not apply is empty. */
export interface RequestRecord {
  /** Increases in the order of arrival. */
  readonly id: number;
  /** The time of arrival, as an RFC 3339 timestamp in UTC. */
  readonly time: string;
  readonly user: string;
  readonly userAgent: string;
  /** The API verb, such as `list`, or the HTTP method in lower case for a non-resource path. */
  readonly verb: string;
  readonly group: string;
  /** The plural name, such as `configmaps`. */
  readonly resource: string;
  /** Empty if the resource is not served. */
  readonly kind: string;
  readonly subresource: string;
  readonly namespace: string;
  /** For a create, the name in the body or the name that the server generated. */
  readonly name: string;
  readonly path: string;
  /** True until the response is known, or until a stream has ended. */
  readonly open: boolean;
  /** The HTTP status. Absent while the request is open, and if the connection closed first. */
  readonly code?: number;
  /** The reason of a rejection, such as `Forbidden`. */
  readonly reason?: string;
  /** The message of a rejection, shortened to 500 characters. */
  readonly message?: string;
  /** The permission that the user lacked, such as `create deployments.apps`. */
  readonly deniedPermission?: string;
  /** The revision of the object or list in the response, or at which an object was deleted. */
  readonly revision?: number;
  readonly durationMs: number;
  /** The last fault that was applied. */
  readonly fault?: { readonly id: number; readonly type: FaultAction['type'] };
  /** Set for a create that left the name to the server. */
  readonly generateName?: string;
  /** Whether a write carried a resourceVersion or a precondition, so that it could conflict. */
  readonly hasPrecondition?: boolean;
  /** Whether an accepted write changed the stored state, even if its response was lost. */
  readonly changed?: boolean;
  /** The `resourceVersion` parameter of a read. With `0`, the client accepts stale data. */
  readonly resourceVersion?: string;
  /** The command of an exec request. */
  readonly command?: readonly string[];
}

/** A string in which `*` stands for any text, or a list of which one must match. */
export type Pattern = string | readonly string[];

/** Selects the requests that satisfy all given fields. */
export interface RequestMatch {
  readonly user?: Pattern | undefined;
  readonly userAgent?: Pattern | undefined;
  readonly verb?: Pattern | undefined;
  /** The core group is `''`. */
  readonly group?: Pattern | undefined;
  /** The plural name, such as `configmaps`. */
  readonly resource?: Pattern | undefined;
  /** `''` selects only requests for the object itself. */
  readonly subresource?: Pattern | undefined;
  readonly namespace?: Pattern | undefined;
  /** A create without a name is matched by its `generateName`. */
  readonly name?: Pattern | undefined;
  readonly hasPrecondition?: boolean | undefined;
}

/** Selects records of the request log. */
export interface RequestQuery extends RequestMatch {
  readonly code?: number | readonly number[] | undefined;
  /** Whether the status is 400 or above. */
  readonly rejected?: boolean | undefined;
  /** Only requests with a higher ID. */
  readonly afterId?: number | undefined;
}

/** The effect of a rule on a request. docs/guides/inject-faults.md describes each action. */
export type FaultAction =
  | {
      readonly type: 'error';
      readonly code: 409 | 429 | 500 | 503 | 504;
      /** The reason of a 409. `AlreadyExists` applies only to creates. Default: `Conflict`. */
      readonly reason?: 'Conflict' | 'AlreadyExists' | undefined;
      /** Default: 1 for the code 429, and otherwise no Retry-After header. */
      readonly retryAfterSeconds?: number | undefined;
    }
  | { readonly type: 'delay'; readonly ms: number }
  | { readonly type: 'hold'; readonly at: 'before-commit' | 'after-commit' }
  | {
      readonly type: 'lost-response';
      /** Default: `timeout`, which is a 504. */
      readonly as?: 'timeout' | 'disconnect' | undefined;
    }
  | { readonly type: 'watch-lag'; readonly ms: number }
  | { readonly type: 'watch-stall' }
  | { readonly type: 'watch-close' }
  | { readonly type: 'watch-expiry' }
  | {
      readonly type: 'stale-read';
      /** Default: the revision at which the rule is injected. */
      readonly revision?: number | undefined;
    };

export interface FaultRule {
  /** Default: all requests. Events and Leases match only if `resource` or `group` names them. */
  readonly match?: RequestMatch | undefined;
  /** How many matching requests to leave alone first. Default: 0. */
  readonly skip?: number | undefined;
  /** How many requests to affect. Default: unlimited. */
  readonly times?: number | undefined;
  /** If true, the rule is not reported when it affects nothing. */
  readonly optional?: boolean | undefined;
  readonly action: FaultAction;
}

/** A number of milliseconds, or a string such as `'200ms'` or `'1m30s'`. */
export type Duration = number | string;

export interface AppliedOptions {
  /** Default: 1. */
  readonly count?: number | undefined;
  /** Default: 4 seconds. */
  readonly timeoutMs?: Duration | undefined;
}

/** An injected rule. */
export interface FaultHandle {
  readonly id: number;
  readonly rule: FaultRule;
  /** The number of requests that the rule has affected. */
  readonly count: number;
  /**
   * Resolves when the rule has affected `count` requests in total.
   * @throws ClusterError on timeout, or if the rule is removed first.
   */
  applied(options?: AppliedOptions): Promise<void>;
  /** Lets the requests and watches that the rule now holds continue. The rule stays. */
  release(): void;
  /** Releases, and affects no further requests. */
  remove(): void;
}

/** A rule that has affected nothing. */
export interface UnmatchedRule {
  readonly id: number;
  readonly rule: FaultRule;
  readonly count: 0;
  /** Describes the requests that fail only one condition of the rule. Absent if there are none. */
  readonly nearMatches?: readonly string[];
}

/** The result of a scripted command. Default: no output, and the exit code 0. */
export interface ExecResult {
  readonly stdout?: string | undefined;
  readonly stderr?: string | undefined;
  readonly exitCode?: number | undefined;
}

export interface ExecRule extends ExecResult {
  /** Default: all commands. */
  readonly match?:
    | {
        readonly namespace?: Pattern | undefined;
        readonly pod?: Pattern | undefined;
        readonly container?: Pattern | undefined;
        /** Is compared with the command and its arguments, joined by spaces. */
        readonly command?: Pattern | undefined;
      }
    | undefined;
}

/** A command that a client runs in a simulated Pod. */
export interface ExecCall {
  readonly namespace: string;
  readonly pod: string;
  readonly container: string;
  readonly command: readonly string[];
  /** Resolves to the client's input when the client has closed it. */
  readonly stdin: () => Promise<string>;
}

/** Returns undefined to leave the command to later scripts, unless it has called `stdin`. */
export type ExecFunction = (
  call: ExecCall,
) => ExecResult | undefined | Promise<ExecResult | undefined>;

export interface ExecScriptHandle {
  readonly id: number;
  /** The number of commands that the script has answered. */
  readonly count: number;
  remove(): void;
}

export interface CommandOptions {
  /** The command's standard input. Default: empty. */
  readonly input?: string | undefined;
  /** Variables in addition to those of this process. They cannot select another cluster. */
  readonly env?: Readonly<Record<string, string | undefined>> | undefined;
  readonly cwd?: string | undefined;
  /** The time after which the command is killed. Default: no limit. */
  readonly timeoutMs?: Duration | undefined;
}

export interface CommandResult {
  readonly stdout: string;
  readonly stderr: string;
}

/** The description of a failed test, for a report and the console. */
export interface TestFailure {
  /** The name of the test. */
  readonly title: string;
  /** The error's message, and its stack if that is of interest. */
  readonly error?: string | undefined;
}
