CREATE TABLE products AS SELECT 'Blue teapot' AS name;
