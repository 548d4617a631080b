-- The tables of the SQL examples, for PostgreSQL, or MariaDB 10.7 or later.
CREATE TABLE account (id BIGINT PRIMARY KEY, balance BIGINT NOT NULL,
                      version BIGINT NOT NULL DEFAULT 0);
CREATE TABLE operation (id UUID PRIMARY KEY, outcome TEXT NOT NULL);
