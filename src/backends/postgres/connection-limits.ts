/** The setting `max_connections` of the servers that lockbench starts. */
export const maxConnections = 500;
/** Maximum number of sessions of one lock in one worker. */
export const maxSessions = 64;
/** Connections that are kept free for lockbench's own queries. */
const reservedConnections = 20;

export const clientLimits = { inAll: maxConnections - reservedConnections, perWorker: maxSessions };
