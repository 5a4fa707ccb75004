// Express for a browser. The API server uses only its router, which is a package of its own.
import Router from 'router';

export default { Router };
