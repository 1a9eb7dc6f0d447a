'use strict';
/** Serves an open database to Redis clients, through libblitzdb-serve. docs/serve.md is the manual. */

const { isMainThread } = require('node:worker_threads');
const koffi = require('koffi');
const { BlitzError, ERROR_BYTES, address } = require('./library.cjs');
const { checkOptions } = require('./options.cjs');

const NAME = 'libblitzdb-serve.so.0.1';
const READ_ONLY = 1n;

function loadBeside(library) {
  const path = library.path.replace(/[^/]*$/, NAME);
  try {
    const handle = koffi.load(path);
    return {
      start: handle.func('int blitzdb_serve(void *db, const char *settings, void *options, void *server_out)'),
      port: handle.func('int blitzdb_serve_port(void *server)'),
      stop: handle.func('void blitzdb_serve_stop(void *server)'),
    };
  } catch (error) {
    throw new BlitzError('LIBRARY', 0, `cannot load ${path} (${error.message}); install libblitzdb-serve beside libblitzdb`);
  }
}

/** Starts a server, and adds its stop function to `core.stops`. `enter` throws if the database cannot be called. */
function serve(core, handle, settings, options, enter) {
  checkOptions(options, ['readOnly']);
  if (typeof settings !== 'string' || settings.includes('\0'))
    throw new TypeError("the settings are lines of text, as in serve('port 0')");
  if (!isMainThread)
    throw new BlitzError('UNSUPPORTED', -17, 'only the main thread can serve: a worker may end without stopping its server');
  const library = enter();
  const calls = (library.serving ??= loadBeside(library));
  const detail = Buffer.alloc(ERROR_BYTES);
  const pointer = new BigUint64Array(1);
  // blitzdb_serve_options: struct_size, flags, error, log, log_user
  const chosen = BigUint64Array.of(40n, options.readOnly ? READ_ONLY : 0n, address(detail), 0n, 0n);
  const status = calls.start(handle, settings, chosen, pointer);
  if (status !== 0) throw library.error(status, detail);
  const end = calls.stop.bind(null, pointer[0]); // a closure would keep the database alive through `enter`
  core.stops.add(end);
  core.waits.wakeAll(); // the waits poll from now on
  const stop = () => {
    if (!core.stops.has(end)) return;
    enter();
    core.stops.delete(end);
    end();
  };
  return { port: calls.port(pointer[0]), stop, [Symbol.dispose ?? 'stop']: stop };
}

module.exports = { serve };
