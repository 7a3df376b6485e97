// Gives Node.js 20 to 24 the Temporal of V8. NODE_OPTIONS does not accept the flag, but it can preload this file.
if (globalThis.Temporal === undefined) {
  require('node:v8').setFlagsFromString('--harmony-temporal');
  globalThis.Temporal ??= require('node:vm').runInNewContext('Temporal');
}
