-- What the shop writes, and the test reads back.
CREATE TABLE notes (id integer PRIMARY KEY);
CREATE TABLE starts (version text, migrated boolean);
CREATE TABLE ticks (version text, at timestamptz DEFAULT clock_timestamp());
CREATE TABLE migrations (id serial PRIMARY KEY, version text, began timestamptz DEFAULT clock_timestamp(),
                         seen timestamptz DEFAULT clock_timestamp(), succeeded boolean DEFAULT false);
CREATE ROLE shop;
GRANT ALL ON ALL TABLES IN SCHEMA public TO shop;
-- Copies are tried out here.
CREATE DATABASE restored;
