create table login_stamps (user_id text primary key, stamp text not null);
