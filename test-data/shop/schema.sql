create table accounts (id int primary key, balance int default 1000, visits int default 0);
create table items as select generate_series(1, 8) as id;
