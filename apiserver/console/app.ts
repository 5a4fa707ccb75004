// The console's HTTP routes: static files, the event stream, key browsing at a revision, and
// control commands. They are served on loopback only.
import { readFile } from 'node:fs/promises';
import express, { type Express, type NextFunction, type Request, type Response } from 'express';
import { drained } from '../http/response/wait-for-drain.js';
import { StoreError } from '../../store/index.js';
import type { UserInfo } from '../apimachinery/user-info.js';
import { laterTurn } from '../../runtime/scheduler/yield.js';
import { bundlePath } from '../paths.js';
import { AtOnce, TooMuchAsked } from './concurrency-limit.js';
import type { Chronicle } from './event-buffer.js';
import type { Door, Viewer } from './session-auth.js';
import { EventStream } from './event-stream.js';
import type { KeyPage } from './key-list.js';
import { OrderRefused } from './control-commands.js';
import { PerfettoFile } from './perfetto.js';
import { isCompacted, type Registry } from './key-browser.js';
import type { Sight } from './viewer-permissions.js';
import { readOrder, type Order } from './events.js';

export interface AppParts {
  readonly door: Door;
  readonly chronicle: Chronicle;
  readonly registry: Registry;
  readonly sight: Sight;
  /**
   * Builds the first message of an event stream. `user` is undefined for the owner, who opened the
   * printed link.
   */
  readonly hello: (user: UserInfo | undefined) => Promise<object>;
  /**
   * Executes a control command, or is undefined if the console is read-only.
   * @throws ConsoleRequestError if the command is rejected.
   */
  readonly give: ((order: Order) => Promise<void> | void) | undefined;
  readonly now: () => number;
}

const files: Readonly<Record<string, string>> = {
  '/': 'text/html; charset=utf-8',
  '/page.js': 'text/javascript; charset=utf-8',
  '/page.css': 'text/css; charset=utf-8',
};

const securityHeaders = {
  'Content-Security-Policy':
    "default-src 'self'; img-src 'self' data:; frame-ancestors 'none'; base-uri 'none'; form-action 'none'",
  'Cross-Origin-Opener-Policy': 'same-origin',
  'Cross-Origin-Resource-Policy': 'same-origin',
  'Referrer-Policy': 'no-referrer',
  'X-Content-Type-Options': 'nosniff',
  'Cache-Control': 'no-store',
};

const traceSecondsMax = 300;
const streamsMax = 64;
/**
 * The remaining streams are reserved for the owner, because a user's token can open any number of
 * sessions.
 */
const usersStreamsMax = 48;
const listingsMax = 8;
const unreadMaxMs = 60_000;

type Answer = (request: Request, response: Response, viewer: Viewer) => Promise<void> | void;

export function consoleApp(parts: AppParts): Express {
  const app = express();
  app.disable('x-powered-by');
  app.use((request, response, next) => {
    response.set(securityHeaders);
    const refusal = parts.door.refuses(request.headers, request.path === '/');
    if (refusal) response.status(refusal.code).json({ message: refusal.message });
    else next();
  });
  app.get('/', enter(parts.door));
  const forViewers =
    (answer: Answer) =>
    (request: Request, response: Response, next: NextFunction): void => {
      const serve = async (): Promise<void> => {
        const viewer = parts.door.viewerOf(request.headers);
        if (viewer !== undefined && (await viewer.isWelcome())) {
          await answer(request, response, viewer);
          return;
        }
        const message = 'not authenticated: open the link that the server printed';
        response.status(401);
        // Plain text, because a browser displays this response directly.
        if (request.path === '/') response.type('text/plain').send(`${message}\n`);
        else response.json({ message });
      };
      serve().catch(next);
    };
  for (const path of Object.keys(files)) app.get(path, forViewers(sendFile));
  for (const [path, open] of Object.entries(pages)) app.get(path, forViewers(open(parts)));
  app.post('/orders', express.json({ limit: 4096 }), forViewers(takeOrder(parts)));
  app.use((_request: Request, response: Response) => {
    response.status(404).json({ message: 'page not found' });
  });
  app.use(failure(parts.registry));
  return app;
}

/**
 * Exchanges the link's token for a session cookie, and redirects to remove the token from the URL.
 */
const enter =
  (door: Door) =>
  (request: Request, response: Response, next: NextFunction): void => {
    const { token } = request.query;
    if (typeof token !== 'string') {
      next();
      return;
    }
    door.enter(token).then((secret) => {
      // SameSite is Lax because the link may be clicked on another site, such as a web terminal,
      // and the cookie must be sent with the redirect.
      if (secret !== undefined)
        response.cookie(door.cookieName, secret, { httpOnly: true, sameSite: 'lax', path: '/' });
      // A browser that already has a session may open a used link again.
      if (secret !== undefined || door.viewerOf(request.headers)) response.redirect(303, '/');
      else
        response
          .status(401)
          .type('text/plain')
          .send(
            'This link was used or has expired. Open the latest link that the server printed.\n',
          );
    }, next);
  };

async function sendFile({ path }: Request, response: Response): Promise<void> {
  const name = path === '/' ? 'index.html' : path.slice(1);
  const bytes = await readFile(bundlePath(`frontdesk/console/${name}`));
  response.type(files[path] ?? '').send(bytes);
}

const wholeNumber = (value: unknown): number => {
  const text = typeof value === 'string' ? value : '0';
  const found = /^\d{1,15}$/.test(text) ? Number(text) : -1;
  if (found < 0) throw new OrderRefused(`expected a whole number, got ${JSON.stringify(text)}`);
  return found;
};

/** Streams the key list with backpressure, because it may have hundreds of thousands of keys. */
async function sendPages(response: Response, pages: AsyncIterable<KeyPage>): Promise<void> {
  response.setTimeout(unreadMaxMs, () => response.destroy());
  let isFirst = true;
  for await (const { keys, revision, count } of pages) {
    if (response.destroyed) return;
    if (isFirst) response.type('json').write(`{"revision":${revision},"count":${count},"keys":[[]`);
    isFirst = false;
    if (!response.write(`,${JSON.stringify(keys)}`)) await drained(response);
  }
  response.end(']}');
}

const pages: Readonly<Record<string, (parts: AppParts) => Answer>> = {
  '/events':
    ({ chronicle, hello, sight }) =>
    (_request, response, { user, isWelcome }) => {
      const max = user === undefined ? streamsMax : usersStreamsMax;
      if (chronicle.readers >= max)
        throw new TooMuchAsked(`${max} pages are open: close one first`);
      new EventStream(response, chronicle, () => hello(user), sight.of(user), isWelcome).run();
    },
  '/keys': ({ registry, sight }) => {
    const listings = new AtOnce(listingsMax);
    return async ({ query }, response, { user }) => {
      const revision = wholeNumber(query['revision']);
      const mayRead = sight.of(user) ?? (() => true);
      await listings.run(() => sendPages(response, registry.keys(revision, mayRead)));
    };
  },
  '/key': ({ registry, sight }) => {
    const readings = new AtOnce(listingsMax);
    return async ({ query }, response, { user }) => {
      const key = typeof query['key'] === 'string' ? query['key'] : '';
      const isSeen = key.startsWith(`${registry.root}/`) && sight.of(user)?.(key) !== false;
      const reveals = query['reveal'] === '1';
      const revision = wholeNumber(query['revision']);
      const found = isSeen
        ? await readings.run(() => registry.key(key, revision, reveals))
        : undefined;
      if (found) response.json(found);
      else response.status(404).json({ message: `key ${key} not found` });
    };
  },
  '/table': ({ registry, sight, now }) => {
    const tables = new AtOnce(listingsMax);
    return async ({ query }, response, { user }) => {
      const folder = typeof query['folder'] === 'string' ? query['folder'] : '';
      if (!folder.startsWith(`${registry.root}/`) || !folder.endsWith('/'))
        throw new OrderRefused(`invalid key prefix ${folder}`);
      const revision = wholeNumber(query['revision']);
      const nowMs = wholeNumber(query['at']) || now();
      const mayRead = sight.of(user) ?? (() => true);
      const asked = { folder, revision, nowMs };
      response.json(await tables.run(() => registry.table(asked, mayRead)));
    };
  },
  '/trace':
    ({ chronicle, now }) =>
    async ({ query }, response, { user }) => {
      if (user !== undefined)
        throw new OrderRefused('downloading a trace requires the console link printed at startup');
      const seconds = Math.min(wholeNumber(query['seconds']) || 5, traceSecondsMax);
      const sinceMs = now() - seconds * 1000;
      const file = new PerfettoFile();
      response.attachment('frontdesk-trace.json');
      for (const { facts } of chronicle.remembered) {
        response.write(file.add(facts.filter(({ at }) => at >= sinceMs)));
        await laterTurn();
      }
      response.end(file.end(now()));
    },
};

const takeOrder =
  ({ give }: AppParts): Answer =>
  async ({ body }, response, { user }) => {
    if (give === undefined || user !== undefined) {
      const message =
        user === undefined
          ? 'the console is read-only: start the server with --console=control to enable control commands'
          : 'control commands require the console link printed at startup';
      response.status(403).json({ message });
      return;
    }
    const order = readOrder(body);
    if (order === undefined) throw new OrderRefused('invalid control command');
    await give(order);
    response.status(204).end();
  };

const failure =
  (registry: Registry) =>
  // Express recognizes an error handler by its four parameters.
  (error: unknown, _request: Request, response: Response, next: NextFunction): void => {
    if (response.headersSent) {
      next(error);
      return;
    }
    const message = error instanceof Error ? error.message : 'internal error';
    if (isCompacted(error)) {
      registry.reach().then(({ oldest }) => {
        const said = `this revision has been compacted: the oldest available revision is ${oldest}`;
        response.status(410).json({ message: said, oldest });
      }, next);
      return;
    }
    response.status(codeOf(error)).json({ message });
  };

const codeOf = (error: unknown): number => {
  // Express sets `status` on body parsing errors.
  if (error instanceof Error && 'status' in error && typeof error.status === 'number')
    return error.status;
  if (error instanceof OrderRefused) return 400;
  if (error instanceof TooMuchAsked) return 429;
  if (!(error instanceof StoreError)) return 500;
  // Other store errors mean that there is no leader or that the store timed out.
  return error.code === 'future-revision' ? 400 : 503;
};
