// The console's Express app: login, static files and the routes of routes.ts. It is served on
// loopback only.
import { readFile } from 'node:fs/promises';
import { bundlePath } from '../apiserver/paths.ts';
import { abortOnStall, defaultStallTimeoutMs } from '../runtime/net/stalled-client.ts';
import type { ResponseBudget } from '../runtime/memory/response-budget.ts';
import {
  ConcurrencyLimitError,
  controlHandler,
  routes,
  sendError,
  type RouteDeps,
} from './routes.ts';
import type { SessionAuth, Viewer } from './session-auth.ts';
import express, { type Express, type NextFunction, type Request, type Response } from 'express';

interface ConsoleAppDeps extends RouteDeps {
  readonly auth: SessionAuth;
  readonly responses: ResponseBudget;
}

type ViewerHandler = (request: Request, response: Response, viewer: Viewer) => Promise<void> | void;

const contentTypeByPath: Readonly<Record<string, string>> = {
  '/': 'text/html; charset=utf-8',
  '/page.js': 'text/javascript; charset=utf-8',
  '/chunk.js': 'text/javascript; charset=utf-8',
  '/lab-dialog.js': 'text/javascript; charset=utf-8',
  '/page.css': 'text/css; charset=utf-8',
};

const typicalResponseBytes = 2 ** 20;

const securityHeaders = {
  'Content-Security-Policy':
    "default-src 'self'; img-src 'self' data:; frame-ancestors 'none'; base-uri 'none'; form-action 'none'",
  'Cross-Origin-Opener-Policy': 'same-origin',
  'Cross-Origin-Resource-Policy': 'same-origin',
  'Referrer-Policy': 'no-referrer',
  'X-Content-Type-Options': 'nosniff',
  'Cache-Control': 'no-store',
};

const newLinkAdvice =
  'For a new link, run `frontdesk learn link` or `kubectl get --raw /debug/console-link`.';

const loginErrors = {
  'no-session': `This browser is not signed in, or the server has restarted since. ${newLinkAdvice}`,
  'expired-token':
    'The bearer token with which you signed in is no longer valid. Sign in with a new one.',
  'used-link': `This link has already been used. ${newLinkAdvice}`,
  'invalid-token': `The token is neither a valid bearer token nor a link of this server, which may have restarted. ${newLinkAdvice}`,
};

export function createConsoleApp(deps: ConsoleAppDeps): Express {
  const app = express();
  app.disable('x-powered-by');
  app.use((request, response, next) => {
    abortOnStall(response, defaultStallTimeoutMs, () => response.destroy());
    response.set(securityHeaders);
    const rejection = deps.auth.checkOrigin(request.headers, request.path === '/');
    if (rejection) response.status(rejection.code).json({ message: rejection.message });
    else next();
  });
  app.get('/', loginHandler(deps.auth));
  const requireSession =
    (handler: ViewerHandler) =>
    (request: Request, response: Response, next: NextFunction): void => {
      const serve = async (): Promise<void> => {
        const viewer = deps.auth.viewerOf(request.headers);
        if (viewer !== undefined && (await viewer.isStillValid())) {
          await handler(request, response, viewer);
          return;
        }
        const message = loginErrors[viewer === undefined ? 'no-session' : 'expired-token'];
        response.status(401);
        // Plain text, because a browser displays this response directly.
        if (request.path === '/') response.type('text/plain').send(`${message}\n`);
        else response.json({ message });
      };
      serve().catch(next);
    };
  for (const path of Object.keys(contentTypeByPath))
    app.get(path, requireSession(withinBudget(deps.responses, sendFile)));
  for (const [path, createHandler] of Object.entries(routes)) {
    const handler = createHandler(deps);
    // The event streams are few, and share their batches.
    const isBounded = path === '/events';
    app.get(path, requireSession(isBounded ? handler : withinBudget(deps.responses, handler)));
  }
  app.post('/commands', express.json({ limit: 4096 }), requireSession(controlHandler(deps)));
  app.use((_request: Request, response: Response) => {
    response.status(404).json({ message: 'page not found' });
  });
  // Express recognizes an error handler by its four parameters.
  app.use((error: unknown, _request: Request, response: Response, next: NextFunction) => {
    sendError(error, response, deps.keyBrowser).catch(next);
  });
  return app;
}

/** Reserves memory for a response, and charges its real size once that is known. */
const withinBudget =
  (responses: ResponseBudget, handler: ViewerHandler): ViewerHandler =>
  async (request, response, viewer) => {
    if (response.destroyed) return;
    const hold = responses.open({
      evict: () => response.destroy(),
      createError: () => new ConcurrencyLimitError('too many large responses: try again shortly'),
    });
    response.on('close', () => {
      hold.close();
    });
    response.on('drain', () => {
      hold.markProgress();
    });
    await hold.reserve(typicalResponseBytes);
    // A handler that streams its response waits for the client in the middle of its work.
    hold.beginWait(0);
    await handler(request, response, viewer);
    hold.beginWait(response.writableLength);
  };

/**
 * Exchanges the link's token for a session cookie, and redirects to remove the token from the URL.
 */
const loginHandler =
  (auth: SessionAuth) =>
  (request: Request, response: Response, next: NextFunction): void => {
    const { token } = request.query;
    if (typeof token !== 'string') {
      next();
      return;
    }
    auth.login(token).then((result) => {
      // SameSite is Lax because the link may be clicked on another site, such as a web terminal,
      // and the cookie must be sent with the redirect.
      if (result.type === 'session') {
        const options = { httpOnly: true, sameSite: 'lax', path: '/' } as const;
        response.cookie(auth.cookieName, result.secret, options).redirect(303, '/');
        return;
      }
      // The owner may open a used link again. Any other session would show another user's view.
      const viewer = auth.viewerOf(request.headers);
      const isOwner = viewer !== undefined && viewer.user === undefined;
      if (result.type === 'used-link' && isOwner) response.redirect(303, '/');
      else response.status(401).type('text/plain').send(`${loginErrors[result.type]}\n`);
    }, next);
  };

async function sendFile({ path }: Request, response: Response): Promise<void> {
  const name = path === '/' ? 'index.html' : path.slice(1);
  const bytes = await readFile(bundlePath(`frontdesk/console/${name}`));
  response.type(contentTypeByPath[path] ?? '').send(bytes);
}
