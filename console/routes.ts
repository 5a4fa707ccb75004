// The console's data routes: the event stream, key browsing at a revision, and control commands.
// They depend on no web framework, so that app.ts and the playground can both serve them.
import type { RequestRecord } from '../apiserver/apimachinery/test-control-types.ts';
import { stringOrEmpty } from '../apiserver/apimachinery/kube-object.ts';
import { waitForDrain } from '../apiserver/http/response/util.ts';
import { StoreError } from '../store/index.ts';
import type { UserInfo } from '../apiserver/apimachinery/user-info.ts';
import { yieldToEventLoop } from '../runtime/scheduler/yield.ts';
import { ConcurrencyLimiter } from '../runtime/concurrency/concurrency-limiter.ts';
import type { EventBuffer } from './event-buffer.ts';
import type { Viewer } from './session-auth.ts';
import { EventStream, type EventStreamResponse } from './event-stream.ts';
import { ConsoleRequestError } from './control-commands.ts';
import { pageOfRequests } from './request-table.ts';
import { packReport } from './report/packed-report.ts';
import type { Report } from './report/report-types.ts';
import type { ChallengeResult } from './lessons/challenges/challenge.ts';
import type { MonitorTable } from './api-types.ts';
import { PerfettoFile } from './perfetto.ts';
import { isCompacted, type KeyBrowser, type KeyPage } from './key-browser.ts';
import type { ViewerPermissions } from './viewer-permissions.ts';
import {
  monitorTypes,
  parseControlCommand,
  type ControlCommand,
  type MonitorQuery,
} from './events.ts';

export interface RouteDeps {
  readonly eventBuffer: EventBuffer;
  readonly keyBrowser: KeyBrowser;
  readonly permissions: ViewerPermissions;
  /**
   * Builds the first message of an event stream. `user` is undefined for the owner, who opened the
   * printed link.
   */
  readonly hello: (user: UserInfo | undefined) => Promise<object>;
  /**
   * Executes a control command and resolves to a confirmation. It is undefined if the console is
   * read-only.
   * @throws ConsoleRequestError if the command is rejected.
   */
  readonly execute: ((command: ControlCommand) => Promise<string>) | undefined;
  readonly checkChallenge: (number: number) => Promise<ChallengeResult>;
  readonly readMonitor: (query: MonitorQuery) => Promise<MonitorTable>;
  /** Returns the request log, oldest first. It is undefined if there is none. */
  readonly requests: (() => readonly RequestRecord[]) | undefined;
  /** Returns the failure page. `isLive` asks for the requests after the failure too. */
  readonly report: ((isLive: boolean) => Promise<Report>) | undefined;
  readonly now: () => number;
}

export interface RouteRequest {
  readonly query: Readonly<Record<string, unknown>>;
  /** The parsed JSON body. */
  readonly body?: unknown;
}

/** The part of Express's response that the routes use. */
export interface RouteResponse extends EventStreamResponse {
  readonly headersSent: boolean;
  status(code: number): this;
  type(extension: 'json'): this;
  json(body: unknown): unknown;
  attachment(fileName: string): unknown;
}

const maxTraceSeconds = 300;
const maxStreams = 64;
/**
 * The remaining streams are reserved for the owner, because a user's token can open any number of
 * sessions.
 */
const maxUserStreams = 48;
const maxConcurrentReads = 8;

export class ConcurrencyLimitError extends Error {}

export type RouteHandler = (
  request: RouteRequest,
  response: RouteResponse,
  viewer: Viewer,
) => Promise<void> | void;

/** Limits the concurrent requests of a route that reads the store or the recorded events. */
function limited(handler: RouteHandler): RouteHandler {
  const limiter = new ConcurrencyLimiter({
    maxActive: maxConcurrentReads,
    maxQueued: 0,
    queueFullError: () =>
      new ConcurrencyLimitError('too many concurrent requests: try again shortly'),
  });
  return (request, response, viewer) => limiter.run(async () => handler(request, response, viewer));
}

const parseNonNegativeInt = (value: unknown): number => {
  const text = typeof value === 'string' ? value : '0';
  const found = /^\d{1,15}$/.test(text) ? Number(text) : -1;
  if (found < 0)
    throw new ConsoleRequestError(`expected a whole number, got ${JSON.stringify(text)}`);
  return found;
};

/** Streams the key list with backpressure, because it may have hundreds of thousands of keys. */
async function sendPages(response: RouteResponse, keyPages: AsyncIterable<KeyPage>): Promise<void> {
  let isFirst = true;
  for await (const { keys, revision, count } of keyPages) {
    if (response.destroyed) return;
    // The empty first page lets every real page start with a comma.
    if (isFirst) response.type('json').write(`{"revision":${revision},"count":${count},"keys":[[]`);
    isFirst = false;
    if (!response.write(`,${JSON.stringify(keys)}`)) await waitForDrain(response);
  }
  response.end(']}');
}

/** The log names all users and objects, so a viewer with limited permissions cannot read it. */
function readRequestLog(
  { requests, permissions }: RouteDeps,
  { user }: Viewer,
): readonly RequestRecord[] {
  if (requests === undefined) throw new ConsoleRequestError('this console has no request log');
  if (permissions.keyFilter(user) !== undefined)
    throw new ConsoleRequestError('only administrators can read the request log');
  return requests();
}

/** The GET routes by path. */
export const routes: Readonly<Record<string, (deps: RouteDeps) => RouteHandler>> = {
  '/events':
    ({ eventBuffer, hello, permissions }) =>
    (_request, response, { user, isStillValid }) => {
      const max = user === undefined ? maxStreams : maxUserStreams;
      if (eventBuffer.subscriberCount >= max)
        throw new ConcurrencyLimitError(`${max} pages are open: close one first`);
      const mayRead = permissions.keyFilter(user);
      new EventStream(response, {
        eventBuffer,
        hello: () => hello(user),
        mayRead,
        isStillValid,
      }).run();
    },
  '/keys': ({ keyBrowser, permissions }) =>
    limited(async ({ query }, response, { user }) => {
      const revision = parseNonNegativeInt(query['revision']);
      await sendPages(response, keyBrowser.keys(revision, permissions.keyFilter(user)));
    }),
  '/key': ({ keyBrowser, permissions }) =>
    limited(async ({ query }, response, { user }) => {
      const key = stringOrEmpty(query['key']);
      const isVisible =
        key.startsWith(keyBrowser.visiblePrefix) && permissions.keyFilter(user)?.(key) !== false;
      const options = {
        revealsSecret: query['reveal'] === '1',
        showsWholeChange: query['whole'] === '1',
      };
      const revision = parseNonNegativeInt(query['revision']);
      const found = isVisible ? await keyBrowser.key(key, revision, options) : undefined;
      if (found) response.json(found);
      else response.status(404).json({ message: `key ${key} not found` });
    }),
  '/table': ({ keyBrowser, permissions, now }) =>
    limited(async ({ query }, response, { user }) => {
      const prefix = stringOrEmpty(query['folder']);
      if (!prefix.startsWith(`${keyBrowser.root}/`) || !prefix.endsWith('/'))
        throw new ConsoleRequestError(`invalid key prefix ${prefix}`);
      const revision = parseNonNegativeInt(query['revision']);
      const nowMs = parseNonNegativeInt(query['at']) || now();
      response.json(
        await keyBrowser.table({ prefix, revision, nowMs }, permissions.keyFilter(user)),
      );
    }),
  '/challenge': ({ checkChallenge }) =>
    limited(async ({ query }, response, { user }) => {
      if (user !== undefined)
        throw new ConsoleRequestError('challenges require the console link printed at startup');
      response.json(await checkChallenge(parseNonNegativeInt(query['number'])));
    }),
  '/monitor': ({ readMonitor }) =>
    limited(async ({ query }, response, { user }) => {
      if (user !== undefined)
        throw new ConsoleRequestError('this table requires the console link printed at startup');
      const type = monitorTypes.find((each) => each === query['type']);
      if (type === undefined)
        throw new ConsoleRequestError(`type must be one of ${monitorTypes.join(', ')}`);
      const { key } = query;
      response.json(await readMonitor({ type, ...(typeof key === 'string' && { key }) }));
    }),
  '/report': (deps) =>
    limited(async ({ query }, response, viewer) => {
      // The report shows the same requests, so it needs the same permission.
      readRequestLog(deps, viewer);
      const report = await deps.report?.(query['live'] === 'true');
      response.json(report && packReport(report));
    }),
  // This route and the next serve scripts. The page reads /report.
  '/requests':
    (deps) =>
    ({ query }, response, viewer) => {
      const filter = {
        user: stringOrEmpty(query['user']),
        resource: stringOrEmpty(query['resource']),
        status: stringOrEmpty(query['status']),
        showsBackground: query['showsBackground'] === 'true',
        beforeId: parseNonNegativeInt(query['beforeId']),
      };
      response.json(pageOfRequests(readRequestLog(deps, viewer), filter));
    },
  '/request-changes': (deps) =>
    limited(async ({ query }, response, viewer) => {
      const id = parseNonNegativeInt(query['id']);
      const request = readRequestLog(deps, viewer).find((each) => each.id === id);
      if (request) response.json(await deps.keyBrowser.changesOf(request));
      else response.status(404).json({ message: `request ${id} is no longer in the log` });
    }),
  '/trace': ({ eventBuffer, now }) =>
    limited(async ({ query }, response, { user }) => {
      if (user !== undefined)
        throw new ConsoleRequestError(
          'downloading a trace requires the console link printed at startup',
        );
      const seconds = Math.min(parseNonNegativeInt(query['seconds']) || 5, maxTraceSeconds);
      const sinceMs = now() - seconds * 1000;
      const file = new PerfettoFile();
      response.attachment('frontdesk-trace.json');
      for (const { events } of [...eventBuffer.buffered]) {
        if (response.destroyed) return;
        const hasCapacity = response.write(file.add(events.filter(({ at }) => at >= sinceMs)));
        await (hasCapacity ? yieldToEventLoop() : waitForDrain(response));
      }
      response.end(file.end(now()));
    }),
};

export const controlHandler =
  ({ execute }: RouteDeps): RouteHandler =>
  async ({ body }, response, { user }) => {
    if (execute === undefined || user !== undefined) {
      const message =
        user === undefined
          ? 'the console is read-only: start the server with --console=control to enable control commands'
          : 'control commands require the console link printed at startup';
      response.status(403).json({ message });
      return;
    }
    const command = parseControlCommand(body);
    if (command === undefined) throw new ConsoleRequestError('invalid control command');
    response.json({ message: await execute(command) });
  };

/** Responds with the error of a route. Rejects if the response cannot describe it. */
export async function sendError(
  error: unknown,
  response: RouteResponse,
  keyBrowser: KeyBrowser,
): Promise<void> {
  if (response.headersSent) throw error;
  if (isCompacted(error)) {
    const { oldest } = await keyBrowser.revisionRange();
    const message = `this revision has been compacted: the oldest available revision is ${oldest}`;
    response.status(410).json({ message, oldest });
    return;
  }
  const message = error instanceof Error ? error.message : 'internal error';
  response.status(toStatusCode(error)).json({ message });
}

const toStatusCode = (error: unknown): number => {
  // Express sets `status` on body parsing errors.
  if (error instanceof Error && 'status' in error && typeof error.status === 'number')
    return error.status;
  if (error instanceof ConsoleRequestError) return 400;
  if (error instanceof ConcurrencyLimitError) return 429;
  if (!(error instanceof StoreError)) return 500;
  // Other store errors mean that there is no leader or that the store timed out.
  return error.code === 'future-revision' ? 400 : 503;
};
