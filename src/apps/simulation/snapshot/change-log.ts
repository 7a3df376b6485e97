/**
 * A trigger that logs the changed rows of a table, so that nothing has to read the whole table. A version of a row is
 * identified by its physical place (ctid) and its transaction (xmin), so the table needs no primary key.
 */

export const logSchema = 'lockbench_snapshot';
export const logTrigger = 'lockbench_log';
export const logTable = `${logSchema}.changes`;

interface Table {
  readonly oid: number;
  readonly path: string;
}

/** The function fixes the formats, because another session reads its text of a row. */
export const createLog = `create schema ${logSchema};
  create unlogged table ${logTable} (relation oid, old_place tid, old_id xid, old_row text, new_place tid, new_id xid);
  create function ${logSchema}.log() returns trigger language plpgsql security definer
    set datestyle = 'ISO' set intervalstyle = 'postgres' set extra_float_digits = 3 as $$ begin
    if tg_op = 'INSERT' then insert into ${logTable} values (tg_relid, null, null, null, new.ctid, new.xmin);
    elsif tg_op = 'DELETE' then insert into ${logTable} values (tg_relid, old.ctid, old.xmin, old::text, null, null);
    else insert into ${logTable} values (tg_relid, old.ctid, old.xmin, old::text, new.ctid, new.xmin);
    end if;
    return null;
  end $$;`;

/** @param ownPid The session that restores the rows. Its changes are not logged. */
export const startLogging = ({ path }: Table, ownPid: number): string =>
  `create trigger ${logTrigger} after insert or update or delete on ${path}
     for each row when (pg_backend_pid() <> ${ownPid}) execute function ${logSchema}.log();
   alter table ${path} enable always trigger ${logTrigger};`;

export const hasLoggedRows = ({ oid }: Table): string => `exists (select from ${logTable} where relation = ${oid})`;

/** Returns the condition for the rows that the app has written. */
export const isLoggedRow = ({ oid }: Table): string =>
  `ctid = any(array(select new_place from ${logTable} where relation = ${oid}))`;

/** Returns a subquery for the saved rows that the app has changed or deleted. */
export const replacedRows = ({ oid, path }: Table): string =>
  `(select saved.* from ${logTable} log, unnest(array[log.old_row::${path}]) saved
     where log.relation = ${oid} and log.old_place is not null and concat(log.old_place, log.old_id) not in
       (select concat(new_place, new_id) from ${logTable} where relation = ${oid})
     order by log.old_place)`;
