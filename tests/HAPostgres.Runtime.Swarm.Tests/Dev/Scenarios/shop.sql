CREATE TABLE sales.products (name citext);
INSERT INTO sales.products VALUES ('Tea');
