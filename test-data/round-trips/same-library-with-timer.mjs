// The same lock in an app that has an idle timer, as a metrics client does.
export * from './same-library.mjs';

setInterval(() => {}, 10_000).unref();
