CREATE TABLE job_locks (name text PRIMARY KEY, owner uuid, since timestamptz NOT NULL DEFAULT now());
